package kafkaconsumer

import (
	"context"
	"net"
	"os"
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/franzkit"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

func TestMain(m *testing.M) {
	testenv.SetBrokers(2)
	os.Exit(tier.Cases(m, secondTier...))
}

// newerOption returns the option that sets a field of franz-go's configuration, and skips the case if the release lacks
// that field. It uses reflection, because the package has to compile with such releases.
func newerOption(env *testenv.Env, field string, value any) kgo.Opt {
	settable := func(v reflect.Value) reflect.Value { return reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem() }
	option := reflect.New(reflect.TypeOf(kgo.ConsumerGroup(""))).Elem()
	apply := settable(option.Field(0))
	if _, exists := apply.Type().In(0).Elem().FieldByName(field); !exists {
		env.Unsupported("this release of franz-go has no option for %s", field)
	}
	apply.Set(reflect.MakeFunc(apply.Type(), func(config []reflect.Value) []reflect.Value {
		settable(config[0].Elem().FieldByName(field)).Set(reflect.ValueOf(value))
		return nil
	}))
	return option.Interface().(kgo.Opt)
}

// startKafka4 starts Kafka 4.4.0, unless BROKERFAULT_KAFKA names another version. It skips the case on brokers older
// than 4.minor.
func startKafka4(env *testenv.Env, spec testenv.KafkaSpec, minor int) *testenv.Kafka {
	versions := testenv.KafkaVersions("4.4.0")
	spec.Version = versions[len(versions)-1]
	kafka := env.StartKafka(spec)
	if kafka.Before(4, minor) {
		env.Unsupported("the case needs Kafka 4.%d", minor)
	}
	return kafka
}

// newDirectClient creates a helper client that bypasses the links, so that network faults do not affect it.
func newDirectClient(kafka *testenv.Kafka, options ...kgo.Opt) (*kgo.Client, error) {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		direct, err := kafka.Bypass(address)
		if err != nil {
			return nil, err
		}
		return new(net.Dialer).DialContext(ctx, network, direct)
	}
	return kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(kafka.Addresses()...), kgo.Dialer(dial)}, options...)...)
}

// consumerOf returns the main function of a service that reads a topic without a group, and reports each record to it.
func consumerOf(env *testenv.Env, kafka *testenv.Kafka, topic *numbered.Topic, options ...kgo.Opt) func(context.Context) error {
	return func(ctx context.Context) error {
		client, err := kgo.NewClient(append(franzkit.Options(env, kafka, "client", options...), kgo.ConsumeTopics(topic.Name))...)
		if err != nil {
			return err
		}
		defer client.Close()
		for ctx.Err() == nil {
			client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { topic.Handled(r.Value) })
		}
		return nil
	}
}

// handleAll polls a client until the test ends, and reports each record to the topic's checks. In a share group, each
// poll accepts the records of the previous one.
func handleAll(env *testenv.Env, client *kgo.Client, topic *numbered.Topic) {
	env.Go(func(ctx context.Context) {
		for ctx.Err() == nil {
			client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { topic.Handled(r.Value) })
		}
	})
}

// freshReads returns the probe "a fresh consumer reads the first record that remains".
func freshReads(env *testenv.Env, kafka *testenv.Kafka, topic string, options ...kgo.Opt) testenv.Probe {
	reads := func(client *kgo.Client) testenv.Probe {
		return func(ctx context.Context) error { return client.PollRecords(ctx, 1).Err() }
	}
	return franzkit.Fresh(env, kafka, reads, append([]kgo.Opt{kgo.ConsumeTopics(topic)}, options...)...)
}
