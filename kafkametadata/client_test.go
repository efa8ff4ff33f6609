package kafkametadata

import (
	"context"
	"fmt"
	"os"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brokerfault/brokerfault/internal/franzkit"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
)

func TestMain(m *testing.M) {
	testenv.SetBrokers(2)
	os.Exit(tier.Cases(m, secondTier...))
}

// client is a franz-go client without a default topic, so that a record to the empty name keeps that name.
type client struct{ *kgo.Client }

// newClient returns a client that is closed when the test ends.
func newClient(t *testing.T, env *testenv.Env, kafka *testenv.Kafka, logName string, options ...kgo.Opt) client {
	t.Helper()
	return client{franzkit.NewClient(t, env, kafka, logName, withVersionsOf(kafka, options...)...)}
}

// withVersionsOf adds the request versions of a broker before 0.10, which closes the connection when it gets ApiVersions.
func withVersionsOf(kafka *testenv.Kafka, options ...kgo.Opt) []kgo.Opt {
	switch {
	case kafka.Before(0, 9):
		return append([]kgo.Opt{kgo.MaxVersions(kversion.V0_8_2())}, options...)
	case kafka.Before(0, 10):
		return append([]kgo.Opt{kgo.MaxVersions(kversion.V0_9_0())}, options...)
	}
	return options
}

func (c client) send(ctx context.Context, topic, value string) error {
	return franzkit.SendsTo(c.Client, topic, value)(ctx)
}

// sends returns the probe "a send to the topic succeeds".
func (c client) sends(topic string) testenv.Probe { return franzkit.SendsTo(c.Client, topic, "probe") }

// sendsNumbers returns the probe "a record with each of these numbers is stored".
func (c client) sendsNumbers(topic string, first, last int) testenv.Probe {
	return func(ctx context.Context) error {
		var all []*kgo.Record
		for n := first; n <= last; n++ {
			all = append(all, &kgo.Record{Topic: topic, Value: fmt.Append(nil, n)})
		}
		return c.ProduceSync(ctx, all...).FirstErr()
	}
}

// freshSends returns the witness: a fresh client sends to the topic.
func freshSends(env *testenv.Env, kafka *testenv.Kafka, topic string) testenv.Probe {
	sends := func(c *kgo.Client) testenv.Probe { return franzkit.SendsTo(c, topic, "witness") }
	return franzkit.Fresh(env, kafka, sends, withVersionsOf(kafka)...)
}
