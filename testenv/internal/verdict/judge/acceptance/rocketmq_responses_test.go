//go:build harness

package acceptance

import (
	"context"
	"io"
	"testing"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

func TestRocketMQVerdictsFollowItsResponses(t *testing.T) {
	t.Parallel()
	runRows(t,
		row{
			name: "asynchronous sends overtake each other",
			run:  sendsAsynchronously,
			says: patterns("topic/order is not checked"),
		},
		row{
			name:    "failed acknowledgements cause duplicates",
			run:     ignoresFailedAcknowledgements(false),
			atFault: "client",
			says:    patterns("duplicated: ", `AckMessage .*(\n.*){1,2} \d+ got the gRPC status Unavailable`),
		},
		row{
			name:    "the only duplicate takes a second to handle",
			run:     handlesRedeliverySlowly(false),
			atFault: "client",
			says:    patterns("duplicated: "),
		},
		row{
			name:    "the only duplicate is handled after its acknowledgement",
			run:     handlesRedeliverySlowly(true),
			atFault: "client",
			says:    patterns("duplicated: "),
		},
		row{
			name:    "an acknowledgement is applied, and its message dropped",
			run:     dropsMessageAfterFailedAcknowledgement,
			atFault: "client",
			says:    patterns("lost: .*consumer/complete"),
		},
		row{
			name:   "a lasting fault rejects every acknowledgement",
			run:    acknowledgementsAreRejected,
			unable: "give it a duration with For",
		},
		row{
			name:  "a consumer drops those duplicates",
			run:   ignoresFailedAcknowledgements(true),
			omits: patterns("warning +check failed"),
		},
	)
}

func startInterceptedRocketMQ(t testing.TB, spec numbered.Spec) (*testenv.Env, *testenv.RocketMQ, *numbered.Topic, *rmq.Config) {
	env := testenv.Incident(t, "", rmq.NewProducer, concurrent)
	r := env.StartRocketMQ(testenv.RocketMQSpec{})
	r.Intercept()
	orders := numbered.NewTopic(env, r, spec)
	return env, r, orders, &rmq.Config{Endpoint: r.Endpoint(), ConsumerGroup: orders.Group, Credentials: &credentials.SessionCredentials{}}
}

func sendsAsynchronously(t testing.TB) {
	env, r, orders, config := startInterceptedRocketMQ(t, numbered.Spec{})
	env.Busy(func() (testenv.Probe, io.Closer, error) {
		producer, err := rmq.NewProducer(config, rmq.WithTopics(orders.Name))
		if err != nil {
			return nil, nil, err
		}
		return func(ctx context.Context) error {
			value, done := orders.Next()
			message := &rmq.Message{Topic: orders.Name, Body: value}
			producer.SendAsync(ctx, message, func(_ context.Context, _ []*rmq.SendReceipt, err error) { done(err) })
			return nil
		}, testenv.Closer(producer.GracefulStop), producer.Start()
	}).Rounds(1).Survives(25*time.Second, r.Cut().For(2*time.Second))
	orders.RequireStored()
}

// receive passes each message of a new RocketMQ consumer to a function, until the case ends.
func receive(t testing.TB, env *testenv.Env, config *rmq.Config, orders *numbered.Topic, handle func(message)) {
	consumer, err := rocketMQConsumer(config, orders.Name)
	require.NoError(t, err)
	env.CloseAtEnd("the consumer", func() { _ = consumer.Close() })
	env.Go(func(ctx context.Context) {
		for ; ctx.Err() == nil; poll.Sleep(ctx, 5*time.Millisecond) {
			if m, err := consumer.receive(ctx); err == nil {
				handle(m)
			}
		}
	})
	orders.Feed()
}

func ignoresFailedAcknowledgements(deduplicates bool) func(testing.TB) {
	return func(t testing.TB) {
		env, r, orders, config := startInterceptedRocketMQ(t, numbered.Spec{ExactlyOnce: true})
		seen := map[string]bool{}
		receive(t, env, config, orders, func(m message) {
			if !seen[string(m.value)] {
				orders.Handled(m.value)
			}
			seen[string(m.value)] = deduplicates
			_ = m.commit()
		})
		env.Inject(r.Fail(testenv.RocketMQRequests("AckMessage"), "UNAVAILABLE").For(time.Second))
		orders.RequireHandled(45 * time.Second)
	}
}

func handlesRedeliverySlowly(acknowledgesFirst bool) func(testing.TB) {
	return func(t testing.TB) {
		env, r, orders, config := startInterceptedRocketMQ(t, numbered.Spec{ExactlyOnce: true})
		seen := map[string]bool{}
		receive(t, env, config, orders, func(m message) {
			if acknowledgesFirst {
				_ = m.commit()
			}
			if seen[string(m.value)] {
				poll.Sleep(env.Context(), time.Second)
			}
			seen[string(m.value)] = true
			orders.Handled(m.value)
			if !acknowledgesFirst {
				_ = m.commit()
			}
		})
		env.Inject(r.Fail(testenv.RocketMQRequests("AckMessage").Only(1), "UNAVAILABLE").For(time.Second))
		orders.RequireHandled(45 * time.Second)
	}
}

func dropsMessageAfterFailedAcknowledgement(t testing.TB) {
	env, r, orders, config := startInterceptedRocketMQ(t, numbered.Spec{})
	receive(t, env, config, orders, func(m message) {
		if m.commit() == nil {
			orders.Handled(m.value)
		}
	})
	env.Inject(r.Fail(testenv.RocketMQResponses("AckMessage").Only(1), "DEADLINE_EXCEEDED").For(time.Second))
	orders.RequireHandled(20 * time.Second)
}

func acknowledgementsAreRejected(t testing.TB) {
	env, r, orders, config := startInterceptedRocketMQ(t, numbered.Spec{})
	receive(t, env, config, orders, func(m message) {
		orders.Handled(m.value)
		_ = m.commit()
	})
	env.Inject(r.Fail(testenv.RocketMQRequests("AckMessage"), "INVALID_RECEIPT_HANDLE").Lasting())
	orders.RequireHandled(20 * time.Second)
}

func TestRocketMQLossShowsTheRetentionOfItsBroker(t *testing.T) {
	t.Parallel()
	runRows(t, row{
		name: "the topic is deleted",
		run: func(t testing.TB) {
			const deleteTopicInBroker = 215
			env := testenv.Incident(t, "", rmq.NewProducer, testenv.Case{Concurrent: true, NoFault: true})
			r := env.StartRocketMQ(testenv.RocketMQSpec{})
			orders := numbered.NewTopic(env, r, numbered.Spec{})
			orders.Append(8)
			// The broker indexes a message after it has stored it. A late index would survive the deletion of the topic.
			require.Eventually(t, func() bool {
				values, err := orders.Read(env.Context())
				return err == nil && len(values[0]) == 8 && orders.Handled([]byte(values[0][0])) == 1
			}, time.Minute, 50*time.Millisecond)
			_, err := r.Admin(env.Context(), deleteTopicInBroker, testenv.RocketMQCommand{Fields: map[string]string{"topic": orders.Name}})
			require.NoError(t, err)
			require.NoError(t, r.CreateTopic(env.Context(), testenv.RocketMQTopic{Name: orders.Name, Queues: 1}))
			orders.RequireHandled(time.Second)
		},
		atFault: "unknown",
		says:    patterns("7 of these 8 have left the topic", `diskMaxUsedSpaceRatio=\d+, fileReservedTime=\d+`),
	})
}
