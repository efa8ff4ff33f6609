package acceptance

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/clients/casetest"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/certificates"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// batcher is a consumer that handles and commits ten records at a time.
type batcher struct {
	*kgo.Client
	topic      *numbered.Topic
	batch      []*kgo.Record
	afterFault atomic.Bool
}

func (b *batcher) handle() {
	for _, r := range b.batch {
		b.topic.Handled(r.Value)
	}
}

func (b *batcher) commit(ctx context.Context) bool { return b.CommitRecords(ctx, b.batch...) == nil }

func (b *batcher) run(ctx context.Context, process func(context.Context, *batcher)) {
	for fetches := b.PollRecords(ctx, 1); ctx.Err() == nil && !fetches.IsClientClosed(); fetches = b.PollRecords(ctx, 1) {
		b.batch = append(b.batch, fetches.Records()...)
		if len(b.batch) == 10 {
			process(ctx, b)
			b.batch = nil
		}
	}
}

// These are the ways in which a case with a batcher ends.
const (
	endsWithRequireHandled = "RequireHandled"
	endsWithOwnWait        = "own wait"
	endsClosed             = "closed"
)

// cutsBatcherOff returns the steps of a case whose consumer passes each batch to process.
func cutsBatcherOff(process func(context.Context, *batcher), ending string) func(compactedCase) {
	return func(c compactedCase) {
		b := &batcher{Client: c.startMember(kgo.DisableAutoCommit()), topic: c.orders}
		consuming, stop := context.WithCancel(c.env.Context())
		c.env.CloseAtEnd("its loop", stop)
		c.env.Go(func(context.Context) { b.run(consuming, process) })
		c.orders.Feed()
		c.orders.RequireHandled(30 * time.Second)
		cut := c.env.Inject(c.kafka.Cut())
		cut.Last(2 * time.Second)
		b.afterFault.Store(true)
		if ending == endsClosed {
			stop()
		}
		cut.Heal()
		if ending == endsWithRequireHandled {
			c.orders.RequireHandled(20 * time.Second)
			return
		}
		c.env.Recovers("the client reaches the broker", 20*time.Second, b.Ping)
	}
}

func TestRulesOfCommitsHoldHoweverTheCaseEnds(t *testing.T) {
	t.Parallel()
	healthy := func(ctx context.Context, b *batcher) {
		b.handle()
		b.commit(ctx)
	}
	for name, tt := range map[string]struct {
		expectation
		process func(context.Context, *batcher)
	}{
		"healthy": {expectation{}, healthy},
		"commits first": {expectation{}, func(ctx context.Context, b *batcher) {
			if b.afterFault.Swap(false) { // This simulates a redelivery after a failed commit.
				b.handle()
			}
			b.commit(ctx)
			b.handle()
		}},
		"stops": {expectation{"consumer/commits", testenv.Stall, uncommitted}, func(ctx context.Context, b *batcher) {
			b.handle()
			if !b.afterFault.Load() {
				b.commit(ctx)
			}
		}},
		"repeats": {expectation{"consumer/delivers-once", testenv.Duplicates, "more often"}, func(ctx context.Context, b *batcher) {
			b.handle()
			if b.commit(ctx) && b.afterFault.Load() {
				b.handle()
			}
		}},
	} {
		for _, ending := range []string{endsWithRequireHandled, endsWithOwnWait} {
			tt.runOnTopic(t, name+", "+ending, numbered.Spec{}, cutsBatcherOff(tt.process, ending))
		}
	}
	runScripted(t, map[string]scriptedCase{
		endsClosed: {rejects: "either it has stalled, or the case has closed it", steps: cutsBatcherOff(healthy, endsClosed)},
	})
}

// attachFake attaches a Kafka in memory, with or without TLS.
func attachFake(t *testing.T, env *testenv.Env, hasTLS bool) *testenv.Kafka {
	if !hasTLS {
		_, attached := casetest.NewFake(t, kfake.NumBrokers(1))
		return env.AttachKafka(attached)
	}
	ca := certificates.NewAuthority()
	_, attached := casetest.NewFake(t, kfake.NumBrokers(1), kfake.TLS(&tls.Config{Certificates: []tls.Certificate{ca.Server().TLS()}}))
	attached.TLS = ca.ClientConfig()
	attached.TLS.ServerName = "localhost"
	return env.AttachKafka(attached)
}

func TestGroupWithoutANumberedTopicHasToCommitAgain(t *testing.T) {
	t.Parallel()
	stops := expectation{"consumer/keeps-committing", testenv.Stall, "has committed none of them"}
	for name, want := range map[string]expectation{"healthy": {}, "stops": stops} {
		for _, hasTLS := range []bool{false, true} {
			want.run(t, fmt.Sprint(name, ", TLS ", hasTLS), func(t *testing.T, env *testenv.Env) {
				kafka := attachFake(t, env, hasTLS)
				topic, group := env.UniqueName("orders"), env.UniqueName("billing")
				require.NoError(t, kafka.CreateTopic(env.Context(), topic, 1))
				var afterFault atomic.Bool
				fault := kafka.Cut().Then(func(context.Context) error {
					afterFault.Store(true)
					return nil
				})
				env.Busy(func() (testenv.Probe, io.Closer, error) {
					client, err := casetest.NewClient(t, kafka, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())
					hasBug := want.check != "" && !afterFault.Load()
					return func(ctx context.Context) error {
						if err := client.ProduceSync(ctx, &kgo.Record{Topic: topic}).FirstErr(); err != nil {
							return err
						}
						limited, cancel := context.WithTimeout(ctx, time.Second)
						defer cancel()
						if err := client.PollRecords(limited, 1).Err(); err != nil || hasBug && afterFault.Load() {
							return err
						}
						return client.CommitUncommittedOffsets(ctx)
					}, testenv.Closer(client.Close), err
				}).Survives(15*time.Second, fault)
			})
		}
	}
}
