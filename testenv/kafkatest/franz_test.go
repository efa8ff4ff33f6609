package kafkatest_test

import (
	"context"
	"errors"
	"os"
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

func TestMain(m *testing.M) {
	testenv.SetParallel(16)
	tier.Second(
		TestFranzGo, TestFranzGoManualCommits, TestFranzGoSyncCommits, TestFranzGoFlushing, TestFranzGoTransactSession,
		TestFranzGoKeyed, TestFranzGoKeyedTrial, TestFranzGoKIP848, TestFranzGoKIP848Sweep,
		TestFranzGoWithoutWorkarounds, TestFranzGoSweep, TestFranzGoExplore,
	)
	os.Exit(m.Run())
}

var franzGo = testenv.Client{Module: "github.com/twmb/franz-go", Symbol: kgo.NewClient}

// startsBrokers skips the test under -short.
func startsBrokers(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("it starts brokers")
	}
}

func TestFranzGo(t *testing.T) {
	startsBrokers(t)
	t.Parallel()
	c := adapter()
	c.Features, c.API = franzFeatures, franzWithAPI().API
	kafkatest.Test(t, c)
}

func TestFranzGoSweep(t *testing.T) {
	startsBrokers(t)
	kafkatest.Sweep(t, adapter(), "start.offset-fetch.not-coordinator.once", "run.produce.applied-request-timed-out.once")
}

func adapter() kafkatest.Client {
	return kafkatest.Client{
		Client: franzGo, Produce: produce, Consume: consume, TryConsume: tryConsume, Transact: transact,
		Strict: true, ReadCommitted: true,
		KnownBad: map[string][]testenv.Combination{
			"callers-give-up": {{
				Client: "v1.20.6", Check: "topic/no-loss", Symptom: testenv.Loss,
				Evidence: "5 records were acknowledged and are not stored: they have the sequence numbers of records that callers had given up, so the broker drops them as repeated",
			}},
			"long-rebalance": {{
				Client: "v1.15.3", Check: "consumer/closes", Symptom: testenv.Stall,
				Fails:    "Consume returns when its context ends",
				Evidence: "a commit whose context ended during a rebalance had not returned 75 s after the rebalance, in three of three runs",
			}},
			"endless-rebalance": {{
				Client: "v1.16.1", Versions: ">=v1.15.3 <v1.22.3", Check: "consumer/closes", Symptom: testenv.Stall,
				Fails:    "Consume returns when its context ends",
				Evidence: "Close had not returned after 75 s, in three of three runs: the client joins again after each SyncGroup that fails with REBALANCE_IN_PROGRESS",
			}},
			"coordinator-hangs": {waitsForCoordinator("v1.22.3"), waitsForCoordinator("v1.22.4")},
		},
		KnownGood: map[string][]testenv.Combination{
			"callers-give-up":   {{Client: "v1.20.7"}},
			"long-rebalance":    {{Client: "v1.16.1"}},
			"endless-rebalance": {{Client: "v1.22.4"}},
			"topic-recreated":   {{Client: "v1.22.4"}}, // The producer purges the topic.
		},
	}
}

// waitsForCoordinator describes an open bug as seen with a version. On an overloaded machine, the client often
// finds the new coordinator just in time.
func waitsForCoordinator(version string) testenv.Combination {
	return testenv.Combination{
		Client: version, Versions: ">=v1.21.7", Check: "consumer/commits-advance", Symptom: testenv.Stall, Sometimes: true,
		Open:     "no public report was found",
		Evidence: "the client keeps sending its commits to the broker that hangs: they resumed after 101 s in one run, and not within 120 s in another",
		Helps:    "kgo.RequestTimeoutOverhead(5*time.Second) and kgo.SessionTimeout(10*time.Second): 21 s and 36 s in two runs",
	}
}

// extraOptions are for all producers and consumers.
var extraOptions []kgo.Opt

func options(at kafkatest.Cluster, more ...kgo.Opt) []kgo.Opt {
	all := []kgo.Opt{
		kgo.SeedBrokers(at.Addresses...),
		kgo.WithLogger(kgo.BasicLogger(at.Log, kgo.LogLevelInfo, func() string { return time.Now().Format("15:04:05.000 ") })),
	}
	switch { // brokers before 0.10 do not support ApiVersions
	case at.Before(0, 9):
		all = append(all, kgo.MaxVersions(kversion.V0_8_2()))
	case at.Before(0, 10):
		all = append(all, kgo.MaxVersions(kversion.V0_9_0()))
	}
	if at.TLS != nil {
		all = append(all, kgo.DialTLSConfig(at.TLS))
	}
	switch at.SASL {
	case "PLAIN":
		all = append(all, kgo.SASL(plain.Auth{User: at.User, Pass: at.Password}.AsMechanism()))
	case "SCRAM-SHA-256":
		all = append(all, kgo.SASL(scram.Auth{User: at.User, Pass: at.Password}.AsSha256Mechanism()))
	case "SCRAM-SHA-512":
		all = append(all, kgo.SASL(scram.Auth{User: at.User, Pass: at.Password}.AsSha512Mechanism()))
	case "OAUTHBEARER":
		all = append(all, kgo.SASL(oauth.Auth{Token: at.Token(time.Hour)}.AsMechanism()))
	}
	return append(append(all, extraOptions...), more...)
}

// produce returns a producer that, as by default, is idempotent, waits for the whole ISR, and retries without a deadline.
func produce(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	c, err := kgo.NewClient(options(at, kgo.AllowAutoTopicCreation(),
		kgo.MaxBufferedRecords(at.BufferLimit(10_000)), kgo.ProducerBatchMaxBytes(int32(at.ByteLimit(1_000_012))))...)
	if err != nil {
		return nil, nil, err
	}
	return func(ctx context.Context, topic string, values ...string) error {
		err := sendWith(c)(ctx, topic, values...)
		if errors.Is(err, kerr.UnknownTopicID) { // sends to a recreated topic fail until it is purged from the client
			c.PurgeTopicsFromClient(topic)
		}
		return err
	}, c.Close, nil
}

func sendWith(c *kgo.Client) kafkatest.Send {
	return func(ctx context.Context, topic string, values ...string) error {
		records := make([]*kgo.Record, len(values))
		for i, v := range values {
			records[i] = &kgo.Record{Topic: topic, Value: []byte(v)}
		}
		return c.ProduceSync(ctx, records...).FirstErr()
	}
}

func transact(at kafkatest.Cluster, id string) (kafkatest.Transactions, error) {
	c, err := kgo.NewClient(options(at, kgo.TransactionalID(id))...)
	if err != nil {
		return kafkatest.Transactions{}, err
	}
	return kafkatest.Transactions{
		Begin: c.BeginTransaction, Send: sendWith(c), Close: c.Close,
		End: func(ctx context.Context, commit bool) error {
			if !commit {
				if err := c.AbortBufferedRecords(ctx); err != nil {
					return err
				}
			}
			return c.EndTransaction(ctx, kgo.TransactionEndTry(commit))
		},
	}, nil
}

func consume(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	return tryConsume(ctx, at, group, topic, func(value string) error { handle(value); return nil })
}

// tryConsume retries a record until it is handled. The client commits a batch only after the next poll.
func tryConsume(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string) error) error {
	return consumeWith(ctx, at, group, topic, handle)
}

func consumeWith(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string) error, more ...kgo.Opt) error {
	c, err := kgo.NewClient(options(at, append(more, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.AutoCommitInterval(time.Second),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.MetadataMaxAge(at.MetadataRefresh(5*time.Minute)),
		kgo.FetchMaxPartitionBytes(int32(at.ByteLimit(1<<20))))...)...)
	if err != nil {
		return err
	}
	defer c.Close()
	for ctx.Err() == nil {
		fetches := c.PollFetches(ctx)
		for _, r := range fetches.Records() {
			for handle(string(r.Value)) != nil {
				if <-time.After(100 * time.Millisecond); ctx.Err() != nil {
					return ctx.Err()
				}
			}
		}
		findNewTopic(c, fetches, topic)
	}
	// The last batch is handled, and no poll follows it.
	final, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	return errors.Join(ctx.Err(), c.CommitUncommittedOffsets(final))
}

// findNewTopic resumes consuming a topic that was deleted and recreated. The client only reports an error.
func findNewTopic(c *kgo.Client, fetches kgo.Fetches, topic string) {
	if errors.Is(fetches.Err(), kerr.UnknownTopicID) {
		c.PurgeTopicsFromClient(topic)
		c.AddConsumeTopics(topic)
	}
}

// newerOption builds an option by reflection, because this package must compile with releases that lack it. An
// option is a struct with one function that changes the configuration. It does nothing unless the field exists.
func newerOption(field string, value any) (option kgo.Opt, exists bool) {
	settable := func(v reflect.Value) reflect.Value { return reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem() }
	built := reflect.New(reflect.TypeOf(kgo.ConsumerGroup(""))).Elem()
	apply := settable(built.Field(0))
	_, exists = apply.Type().In(0).Elem().FieldByName(field)
	apply.Set(reflect.MakeFunc(apply.Type(), func(config []reflect.Value) []reflect.Value {
		if exists {
			settable(config[0].Elem().FieldByName(field)).Set(reflect.ValueOf(value))
		}
		return nil
	}))
	return built.Interface().(kgo.Opt), exists
}
