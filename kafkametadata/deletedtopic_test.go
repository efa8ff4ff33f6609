package kafkametadata

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
)

// A topic is deleted while a client still produces to it and consumes it. A client that then requests metadata for each
// failed record or poll floods the brokers. The deleted topic must not slow down the client's other topic either.
func TestDeletedTopicCausesNoMetadataFloodAndDoesNotSlowOtherTopic(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/twmb/franz-go/issues/434", kgo.NewClient, deletedTopic)

	// Setup: one client sends a stream of records to each of two topics, and consumes both.
	kafka, orders, invoices := withTwoTopics(t, env, testenv.KafkaSpec{})
	env.Witness("a fresh client sends to the other topic", freshSends(env, kafka, invoices))
	a := newAdmin(t, env, kafka)
	c := newClient(t, env, kafka, "client", kgo.ConsumeTopics(orders, invoices))
	streams := startStreams(env, c, orders, invoices)
	deleted, spared := streams[0], streams[1]
	r := startReader(env, c)
	env.Within("both topics are read", 10*time.Second, func(ctx context.Context) error {
		return errors.Join(r.hasRead(orders, 1, 20)(ctx), r.hasRead(invoices, 1, 20)(ctx))
	})
	observed := env.ByProfile(10*time.Second, time.Minute)
	env.Holds("sends before the deletion", 2*time.Second, spared.neverPauses)
	before := spared.latency(0)
	spared.resetGap()
	r.resetGap()

	// Fault: one of the topics is deleted.
	env.Inject(a.deleted(kafka, orders))
	from, asked, began := spared.sent(), kafka.Requests(kmsg.Metadata.Int16()), time.Now()

	// Expectation: records to the deleted topic fail, and the client sends at most two metadata requests a second. The
	// other topic is as fast as before, and loses nothing.
	env.Holds("the stream to the other topic never pauses", observed, spared.neverPauses)
	// By default the client requests the topic's metadata four more times, 5 s apart.
	env.Within("a record to the deleted topic fails", 30*time.Second, func(context.Context) error {
		if n, _ := deleted.failures(); n == 0 {
			return errors.New("none has failed")
		}
		return nil
	})
	asked = kafka.Requests(kmsg.Metadata.Int16()) - asked
	env.RecordCount("metadata_requests", asked)
	n, latest := deleted.failures()
	env.Note("%d metadata requests in %v; %d records to the deleted topic failed, the latest with %v",
		asked, time.Since(began).Round(time.Millisecond), n, latest)
	env.Within("metadata requests stay bounded", time.Second, testenv.NoRetry(func(context.Context) error {
		if limit := maxPerSecond * time.Since(began).Seconds(); float64(asked) > limit {
			return fmt.Errorf("%d requests in %v", asked, time.Since(began).Round(time.Millisecond))
		}
		return nil
	}))
	after := spared.latency(from)
	env.Note("the other topic's median latency was %v before and %v after", before, after)
	env.Within("the other topic is as fast as before", time.Second, testenv.NoRetry(func(context.Context) error {
		if limit := 3*before + 20*time.Millisecond; after > limit {
			return fmt.Errorf("the median latency was %v and is %v", before, after)
		}
		return nil
	}))
	env.Holds("the consumer keeps reading the other topic", time.Second, r.keepsReading(invoices))
	env.RecordCount("longest_gap_ms_read_"+baseName(invoices), int(r.longestGap(invoices).Milliseconds()))
	readBack(env, kafka, spared)
	env.Within("all of the other topic is read", 10*time.Second, r.hasRead(invoices, 1, spared.sent()))
	// Otherwise the client would retry the record in flight for up to 25 s, and the clean-up
	// would wait for it.
	deleted.end()
	c.PurgeTopicsFromClient(orders)
}

var deletedTopic = testenv.Case{
	Name:       "kafkametadata/deleted-topic",
	Claim:      "a client that keeps using a deleted topic requests metadata at a bounded rate, and its other topic does not slow down",
	Concurrent: true,
}

// maxPerSecond bounds the metadata requests of a client with a deleted topic. A client that
// sends one for each record or each poll sends a hundred.
const maxPerSecond = 2

// deleted returns the one-shot fault of a topic that is deleted.
func (a admin) deleted(kafka *testenv.Kafka, topic string) testenv.Fault {
	return testenv.Fault{
		Name:  baseName(topic) + " is deleted",
		Apply: func(ctx context.Context) error { return kafka.DeleteTopic(ctx, topic) },
		Bites: func(ctx context.Context) error {
			all, err := a.ListTopics(ctx, topic)
			if err != nil {
				return err
			}
			if err := all[topic].Err; !errors.Is(err, kerr.UnknownTopicOrPartition) {
				return fmt.Errorf("the broker still knows it: %w", err)
			}
			return nil
		},
	}
}

// latency returns the median latency of the acknowledged records, starting at the index from.
func (s *stream) latency(from int) time.Duration {
	s.lock.Lock()
	defer s.lock.Unlock()
	all := slices.Sorted(slices.Values(s.took[from:]))
	if len(all) == 0 {
		return 0
	}
	return all[len(all)/2]
}
