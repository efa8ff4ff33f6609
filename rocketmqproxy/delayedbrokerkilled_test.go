package rocketmqproxy

import (
	"context"
	"fmt"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/rocketmqkit"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

// A delayed message waits in the broker's timer wheel, which a killed broker has to restore. No message may be lost or
// arrive early. Delivery is at least once, so the test allows duplicates.
func TestDelayedMessagesSurviveKilledBroker(t *testing.T) {
	t.Parallel()
	const hour = 3600
	env := testenv.Incident(t, "", rmq.NewSimpleConsumer, delayedKilled)

	// Setup: a consumer waits for messages that become due before the kill, during the outage and after the restart.
	// Each has its delay in seconds as its body. The last is due in an hour, so it is still pending however long the
	// restart takes.
	broker := env.StartRocketMQ(frequentChecks) // The transaction cases use the same cluster.
	topic := rocketmqkit.NewTopic(t, env, broker, testenv.RocketMQTopic{Name: "reminders", Type: "DELAY"})
	group := topic.NewGroup(t, testenv.RocketMQGroup{Name: "mailer"})
	producer := topic.NewProducer(t)
	consumer, err := rmq.NewSimpleConsumer(topic.Config(group),
		rmq.WithSimpleAwaitDuration(5*time.Second), rmq.WithSimpleSubscriptionExpressions(topic.Subscription()))
	require.NoError(t, err)
	rocketmqkit.Start(env, "the consumer", consumer)

	var sent ledger.Ledger
	var early atomic.Pointer[error]
	read, began := sent.Reader(), time.Now().Truncate(time.Millisecond)
	due := func(delay int) time.Time { return began.Add(time.Duration(delay) * time.Second) }
	rocketmqkit.Consume(env, consumer, 16, 10*time.Second, func(m *rmq.MessageView) {
		delay, _ := strconv.Atoi(string(m.GetBody()))
		if left := time.Until(due(delay)); left > 0 {
			early.Store(new(fmt.Errorf("the message with a delay of %d s arrived %v early", delay, left)))
		}
		read.Read("", delay)
	})
	schedule := func(ctx context.Context, delay int) error {
		m := &rmq.Message{Topic: topic.Name, Body: []byte(strconv.Itoa(delay))}
		m.SetDelayTimestamp(due(delay))
		sent.Sent("", delay)
		_, err := producer.Send(ctx, m)
		if err == nil && delay < hour {
			sent.Acknowledged("", delay)
		}
		return err
	}
	for _, delay := range []int{1, 3, 5, 7, 9, 12, 15, 18, 21, 24, hour} {
		require.NoError(t, schedule(env.Context(), delay))
	}
	env.Within("the first message arrives", 10*time.Second, func(context.Context) error {
		if read.Distinct() == 0 {
			return fmt.Errorf("the group %q has got no message", group)
		}
		return nil
	})

	// Fault: the broker is killed, and restarts after 3 s.
	env.Inject(broker.BrokerNode().Kill().For(3 * time.Second))

	// Expectation: the producer sends again, each message that is due arrives, and none arrives early.
	env.Recovers("the same producer sends again", time.Minute, func(ctx context.Context) error { return schedule(ctx, 2*hour) })
	env.Recovers("each message that is due arrives", time.Minute, func(context.Context) error {
		return read.Check(ledger.Limits{Repeats: ledger.Anywhere, AnyOrder: true})
	})
	env.Holds("no message arrives early", 2*time.Second, func(context.Context) error {
		if err := early.Load(); err != nil {
			return *err
		}
		return nil
	})
}

var delayedKilled = testenv.Case{
	Name:      "rocketmqproxy/delayed-broker-killed",
	Claim:     "after a broker was killed, no delayed message is lost, and none arrives early",
	Shares:    true,
	Cohort:    "broker killed",
	KnownGood: []testenv.Combination{{Client: "v5.1.4", Broker: "5.5.1"}},
}
