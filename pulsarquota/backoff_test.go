package pulsarquota

import (
	"reflect"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
)

// withShortBackoff makes a producer try to reconnect every 200 ms. By default its pauses double up to a
// minute, which would only make the tests slow.
//
// The option is set by reflection, so that the tests build with all releases: it is a policy in
// BackoffPolicy up to v0.13.1, and a func that returns one in BackOffPolicyFunc from v0.14.0 on,
// with a type from a package that was new then.
func withShortBackoff(o pulsar.ProducerOptions) pulsar.ProducerOptions {
	options, policy := reflect.ValueOf(&o).Elem(), reflect.ValueOf(shortBackoff{})
	if old := options.FieldByName("BackoffPolicy"); old.IsValid() {
		old.Set(policy)
		return o
	}
	maker := options.FieldByName("BackOffPolicyFunc")
	maker.Set(reflect.MakeFunc(maker.Type(), func([]reflect.Value) []reflect.Value {
		return []reflect.Value{policy.Convert(maker.Type().Out(0))}
	}))
	return o
}

type shortBackoff struct{}

func (shortBackoff) Next() time.Duration       { return 200 * time.Millisecond }
func (shortBackoff) IsMaxBackoffReached() bool { return false }
func (shortBackoff) Reset()                    {}
