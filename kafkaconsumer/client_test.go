package kafkaconsumer

import (
	"context"
	"fmt"
	"net"
	"os"
	"reflect"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
)

func TestMain(m *testing.M) {
	testenv.SetBrokers(2)
	os.Exit(tier.Cases(m, secondTier...))
}

var underTest = testenv.Client{Module: "github.com/twmb/franz-go", Symbol: kgo.NewClient}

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

// orders is a topic and its cluster.
type orders struct {
	env    *testenv.Env
	broker *testenv.Kafka
	topic  string
}

// connect creates a client that is closed when the test ends.
func (o orders) connect(name string, options ...kgo.Opt) (*kgo.Client, error) {
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(o.broker.Addresses()...),
		kgo.DefaultProduceTopic(o.topic),
		kgo.WithLogger(kgo.BasicLogger(o.env.Log(name), kgo.LogLevelInfo, func() string {
			return time.Now().Format("15:04:05.000 ")
		})),
	}, options...)...)
	if err == nil {
		o.env.CloseAtEnd(name, client.Close)
	}
	return client, err
}

// consumer records the values that it has read.
type consumer struct {
	lock sync.Mutex
	read map[string]bool
}

// consume starts a consumer that reads the topic from its start, without a group.
func (o orders) consume(name string, options ...kgo.Opt) (*consumer, error) {
	client, err := o.connect(name, append([]kgo.Opt{kgo.ConsumeTopics(o.topic)}, options...)...)
	if err != nil {
		return nil, err
	}
	c := &consumer{read: map[string]bool{}}
	o.env.Go(func(ctx context.Context) {
		for ctx.Err() == nil {
			c.poll(ctx, client)
		}
	})
	return c, nil
}

func (c *consumer) poll(ctx context.Context, client *kgo.Client) {
	client.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
		c.lock.Lock()
		defer c.lock.Unlock()
		c.read[string(r.Value)] = true
	})
}

// hasRead returns the probe "a record with this value was read".
func (c *consumer) hasRead(value string) testenv.Probe {
	return func(context.Context) error {
		c.lock.Lock()
		defer c.lock.Unlock()
		if !c.read[value] {
			return fmt.Errorf("%q was not read", value)
		}
		return nil
	}
}

// freshReads returns the probe "a fresh consumer reads the first record that remains".
func (o orders) freshReads(options ...kgo.Opt) testenv.Probe {
	return func(ctx context.Context) error {
		fresh, err := o.connect("witness", append([]kgo.Opt{kgo.ConsumeTopics(o.topic)}, options...)...)
		if err != nil {
			return err
		}
		return fresh.PollRecords(ctx, 1).Err()
	}
}

// sends returns the probe "a record is sent", with at as the record's timestamp.
func sends(producer *kgo.Client, value string, at time.Time) testenv.Probe {
	return func(ctx context.Context) error {
		return producer.ProduceSync(ctx, &kgo.Record{Value: []byte(value), Timestamp: at}).FirstErr()
	}
}
