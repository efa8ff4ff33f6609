package kafkatest_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

// handlesErrors returns a producer whose library does not retry. handle decides what an error means.
func handlesErrors(handle func(err error, resend func() error) error) func(kafkatest.Cluster) (kafkatest.Send, func(), error) {
	return func(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
		c, err := kgo.NewClient(options(at, kgo.DisableIdempotentWrite(), kgo.RecordRetries(0))...)
		if err != nil {
			return nil, nil, err
		}
		return func(ctx context.Context, topic string, values ...string) error {
			send := func() error { return sendWith(c)(ctx, topic, values...) }
			return handle(send(), func() error {
				for send() != nil && ctx.Err() == nil {
					<-time.After(100 * time.Millisecond)
				}
				return ctx.Err()
			})
		}, c.Close, nil
	}
}

// Lost records show that the broker did not apply a rejected request. Duplicates show that it applied a request
// whose response was replaced. A trial fails if its listed failure does not occur.
func TestTrialsBlameFaultyErrorHandling(t *testing.T) {
	tier.Harness(t)
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("faulty clients are not cases")
	}
	t.Parallel()
	produce := handlesErrors(func(err error, resend func() error) error {
		switch {
		case errors.Is(err, kerr.NotEnoughReplicas):
			return nil
		case err != nil:
			return resend()
		}
		return nil
	})
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() {
		reported := testdouble.Subtest(t, "no-retry", func(t *testdouble.T) {
			givesUp := handlesErrors(func(err error, _ func() error) error { return err })
			kafkatest.Trial(t, kafkatest.Client{Client: franzGo, Name: "faulty", Produce: givesUp}, "run.produce.not-enough-replicas.once")
		}).Attrs()
		if reported != nil && !strings.Contains(reported["warnings"], "producer/retries") {
			t.Errorf("the warnings are %q", reported["warnings"])
		}
	})
	for trial, check := range map[string]string{
		"run.produce.not-enough-replicas.once-one-partition":                                   "topic/no-loss",
		"run.produce.applied-request-timed-out.once":                                           "topic/no-duplicates",
		"run.produce.kafka-storage-error.once_recovery.produce.applied-request-timed-out.once": "topic/no-duplicates",
	} {
		running.Go(func() {
			reported := testdouble.Subtest(t, trial, func(t *testdouble.T) {
				kafkatest.Trial(t, kafkatest.Client{
					Client: franzGo, Name: "faulty", Produce: produce,
					KnownBad: map[string][]testenv.Combination{trial: {{Check: check, Open: "on purpose"}}},
				}, trial)
			}).Attrs()
			if reported != nil && reported["at_fault"] != "client" {
				t.Errorf("%s: at fault is %q, not the client", trial, reported["at_fault"])
			}
		})
	}
}

// Both clients would recover if the fault ended by itself.
func TestTrialsKeepFaultsThatTheClientMustEnd(t *testing.T) {
	tier.Harness(t)
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("faulty clients are not cases")
	}
	t.Parallel()
	var running sync.WaitGroup
	defer running.Wait()
	for _, c := range []struct {
		trial, check string
		consume      consumeFunc
	}{
		{"start.list-offsets.not-leader-or-follower.lasting", "metadata/looks-up", consumeAfterAskingOneBroker},
		{"start.offset-fetch.response-dropped.once", "requests/time-out", consumePatiently},
	} {
		running.Go(func() {
			reported := testdouble.Subtest(t, c.trial, func(t *testdouble.T) {
				t.Shortened = []string{c.check}
				known := map[string][]testenv.Combination{c.trial: {{Check: c.check, Open: "on purpose"}}}
				kafkatest.Trial(t, kafkatest.Client{Client: franzGo, Name: "faulty", Consume: c.consume, KnownBad: known}, c.trial)
			}).Attrs()
			if reported != nil && !strings.Contains(reported["failed_checks"], c.check) {
				t.Errorf("%s: the failed checks are %q", c.trial, reported["failed_checks"])
			}
		})
	}
}

// consumeAfterAskingOneBroker first requests an offset until that succeeds, always from the same broker.
func consumeAfterAskingOneBroker(ctx context.Context, at kafkatest.Cluster, group, topic string, handle func(string)) error {
	c, err := kgo.NewClient(options(at)...)
	if err != nil {
		return err
	}
	defer c.Close()
	partition := kmsg.NewListOffsetsRequestTopicPartition()
	partition.Timestamp = -1
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{partition}}}
	for ; ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
		if response, err := request.RequestWith(ctx, c.SeedBrokers()[0]); err == nil && response.Topics[0].Partitions[0].ErrorCode == 0 {
			break
		}
	}
	return consume(ctx, at, group, topic, handle)
}
