package kafkametadata

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

// A producer without retries sends alternately to a topic that exists and to topics that do not. The error of an
// unknown topic must fail only the records to that topic, and the client must send to such a topic once it has been
// created.
//
// With RecordRetries(0), franz-go from v1.15.4 to v1.18.1 fails every record, whether its topic exists or not, so those
// releases do not get past the setup.
func TestUnknownTopicNeverFailsRecordsToAnExistingTopic(t *testing.T) {
	t.Parallel()
	const rounds = 100
	env := testenv.Incident(t, "https://github.com/twmb/franz-go/issues/675", kgo.NewClient, unknownTopic)

	// Setup: a producer with strictRetries sends to an existing topic. Auto-creation is off by default.
	kafka := env.StartKafka(testenv.KafkaSpec{})
	known, later := env.UniqueName("real"), env.UniqueName("later")
	require.NoError(t, kafka.CreateTopic(env.Context(), known, 1))
	env.Witness("a fresh client sends", freshSends(env, kafka, known))
	// A record to a topic whose last record failed waits for the next metadata: with the default
	// of 5 s this test takes ten minutes.
	minAge := kgo.MetadataMinAge(env.ByProfile(50*time.Millisecond, 5*time.Second))
	c := newClient(t, env, kafka, "client", append(strictRetries(), minAge)...)
	env.Within("the client sends before the fault", 10*time.Second, c.sends(known))

	fails := func(ctx context.Context, topic string) error {
		err := c.send(ctx, topic, "lost")
		if err == nil {
			return fmt.Errorf("a record to the unknown topic %q was acknowledged", topic)
		}
		if !errors.Is(err, kerr.UnknownTopicOrPartition) {
			return fmt.Errorf("a record to %q failed, but not for the topic: %w", topic, err)
		}
		return nil
	}

	// Fault: the producer sends a record to an unknown topic.
	before := kafka.Requests(kmsg.Metadata.Int16())
	env.Inject(testenv.Fault{
		Name:  "a record is sent to an unknown topic",
		Apply: func(ctx context.Context) error { return fails(ctx, later) },
		Bites: func(context.Context) error {
			if kafka.Requests(kmsg.Metadata.Int16()) == before {
				return errors.New("the client has not requested metadata")
			}
			return nil
		},
	})

	// Expectation: in a hundred rounds, only the records to unknown topics fail, and the others are stored once and in
	// order.
	env.Within("in 100 rounds, only the records to unknown topics fail", env.ByProfile(time.Minute, 15*time.Minute),
		testenv.NoRetry(func(ctx context.Context) error {
			for n := range rounds {
				if err := c.send(ctx, known, fmt.Sprint(2*n+1)); err != nil {
					return fmt.Errorf("round %d, before the unknown: %w", n, err)
				}
				// Use a name that was requested before, and a new one.
				unknown := later
				if n%2 == 1 {
					unknown = env.UniqueName("unknown")
				}
				if err := fails(ctx, unknown); err != nil {
					return fmt.Errorf("round %d: %w", n, err)
				}
				if err := c.send(ctx, known, fmt.Sprint(2*n+2)); err != nil {
					return fmt.Errorf("round %d, after the unknown: %w", n, err)
				}
			}
			return nil
		}))
	env.Within("the acknowledged records are stored once and in order", 10*time.Second, testenv.NoRetry(func(ctx context.Context) error {
		read, err := readAll(ctx, env, kafka, known)
		if err != nil {
			return err
		}
		var all ledger.Ledger
		for n := range 2 * rounds {
			all.Acknowledged(known, n+1)
		}
		return checkStored(&all, known, 0, read, true)
	}))

	// Expectation: once the unknown topic is created, the same client sends to it.
	require.NoError(t, kafka.CreateTopic(env.Context(), later, 1))
	env.Within("after the creation the same client sends", 10*time.Second, c.sends(later))
}

var unknownTopic = testenv.Case{
	Name: "kafkametadata/unknown-topic-a-hundred-times",
	Claim: "with strict retries an unknown topic's error never affects an existing topic, " +
		"and the same client sends to the topic once it is created",
	Concurrent: true,
	KnownGood:  []testenv.Combination{{Client: "v1.20.0"}, {Client: "v1.22.3"}},
}

// strictRetries returns the settings of the bug report.
func strictRetries() []kgo.Opt {
	return []kgo.Opt{
		kgo.RecordRetries(0), kgo.UnknownTopicRetries(0), kgo.DisableIdempotentWrite(),
		kgo.RequiredAcks(kgo.AllISRAcks()), kgo.MaxBufferedBytes(1_000_000),
	}
}
