package acceptance

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

func TestBusyConsumerHasToAskForMessagesAgain(t *testing.T) {
	t.Parallel()
	runKafkaRows(t,
		row{
			name:    "it pauses forever",
			run:     polling{isFed: true, pauses: true}.run,
			atFault: "client",
			says:    patterns(`\[check client/recovers\]`, "has neither received nor asked for one since"),
		},
		row{
			name:  "it gets messages",
			run:   polling{isFed: true}.run,
			omits: patterns("warning"),
		},
		row{
			name:  "its topic has no more",
			run:   polling{backlog: 10}.run,
			omits: patterns("warning"),
		},
		row{
			name:  "it has prefetched a long backlog",
			run:   polling{backlog: 5000}.run,
			omits: patterns("warning"),
		},
		row{
			name:  "it has done so after an earlier fault",
			run:   polling{isFed: true, burst: 5000}.run,
			omits: patterns("warning", "is not checked"),
		},
		row{
			name:  "another group asks for it",
			run:   polling{isFed: true, hasSibling: true}.run,
			omits: patterns("warning", "is not checked"),
		},
		row{
			name:   "the other group hides whether it asks",
			run:    polling{backlog: 10, hasSibling: true, isUnreported: true}.run,
			unable: "those of another group",
		},
		row{name: "the consumer is another client", run: consumerBesideABusyClientIsClosed},
	)
}

// polling is a case whose consumer takes an empty poll for a success.
type polling struct {
	// backlog is appended before the consumer starts, and burst during an earlier fault.
	backlog, burst int
	isFed, pauses  bool
	// hasSibling starts a consumer of another group after the busy one.
	hasSibling bool
	// isUnreported keeps the consumer's messages from the numbered topic.
	isUnreported bool
}

func (p polling) run(t testing.TB) {
	env, k := startKafka(t, testenv.KafkaSpec{})
	orders := numbered.NewTopic(env, k, numbered.Spec{Partitions: 1})
	if p.isFed {
		orders.Feed()
	} else {
		orders.Append(p.backlog)
	}
	var latest atomic.Pointer[kgo.Client]
	var perCall atomic.Int64
	perCall.Store(1)
	consumer := env.Busy(func() (testenv.Probe, io.Closer, error) {
		client, err := newClient(k, kgo.ConsumerGroup(orders.Group), kgo.ConsumeTopics(orders.Name),
			kgo.HeartbeatInterval(time.Second), kgo.AutoCommitInterval(time.Second))
		latest.Store(client)
		unready := errors.New("no message has arrived yet")
		return func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
			defer cancel()
			for _, r := range client.PollRecords(ctx, int(perCall.Load())).Records() {
				unready = nil
				if !p.isUnreported {
					orders.Handled(r.Value)
				}
			}
			return unready
		}, testenv.Closer(client.Close), err
	})
	if p.hasSibling {
		sibling, err := newClient(k, kgo.ConsumeTopics(orders.Name),
			kgo.ConsumerGroup(env.UniqueName("audit")), kgo.AutoCommitInterval(time.Second))
		require.NoError(t, err)
		env.CloseAtEnd("the other consumer", sibling.Close)
		env.Within("the other group commits", healthyBudget, func(ctx context.Context) error {
			return errors.Join(sibling.PollFetches(ctx).Err(), sibling.CommitUncommittedOffsets(ctx))
		})
		env.Go(func(ctx context.Context) {
			for ctx.Err() == nil {
				sibling.PollFetches(ctx)
			}
		})
	}
	if p.burst > 0 {
		cut := env.Inject(k.Cut())
		orders.Append(p.burst)
		cut.Heal()
		consumer.Recovers(healthyBudget)
	}
	cut, budget := env.Inject(k.Cut()), healthyBudget
	if p.pauses {
		latest.Load().PauseFetchTopics(orders.Name)
		budget = 10 * time.Second
	}
	cut.Last(3 * time.Second)
	cut.Heal()
	consumer.Recovers(budget)
	if !p.isUnreported {
		perCall.Store(1000)
		orders.RequireHandled(healthyBudget)
	}
}

func consumerBesideABusyClientIsClosed(t testing.TB) {
	env, k := startKafka(t, testenv.KafkaSpec{})
	topic := env.UniqueName("orders")
	require.NoError(t, k.CreateTopic(env.Context(), topic, 1))
	consumer, err := newClient(k, kgo.ConsumeTopics(topic), kgo.DefaultProduceTopic(topic))
	require.NoError(t, err)
	env.CloseAtEnd("the consumer", consumer.Close)
	env.Check("the producer sends", func(ctx context.Context) error { return consumer.ProduceSync(ctx, new(kgo.Record)).FirstErr() })
	env.Within("the consumer reads", healthyBudget, func(ctx context.Context) error { return consumer.PollFetches(ctx).Err() })
	admin := env.Busy(pinging(k, func() {}))
	cut := env.Inject(k.Cut())
	consumer.Close()
	cut.Heal()
	admin.Recovers(healthyBudget)
}

// pinging returns a client that calls before, and then asks the broker for its metadata.
func pinging(k *testenv.Kafka, before func()) constructor {
	return func() (testenv.Probe, io.Closer, error) {
		client, err := newClient(k)
		return func(ctx context.Context) error { before(); return client.Ping(ctx) }, testenv.Closer(client.Close), err
	}
}
