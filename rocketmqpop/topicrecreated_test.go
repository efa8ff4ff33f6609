package rocketmqpop

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// PopKv reads from a group's pull offset, which the broker keeps in memory beside the committed offset. Up to 5.3.3,
// deleting a topic removes only the committed offset, so the group continues in the new topic at its old position.
func TestGroupGetsAllMessagesOfRecreatedTopic(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/9703", testenv.NoClient, recreated)

	// Setup: an unordered group has consumed the three messages of a topic.
	f := newFixture(t, env, fixtureSpec{normal: true})
	p := newPopper(t, f, f.broker.Endpoint())
	for n := range 3 {
		f.sends(p, n)
	}
	env.Within("the group consumes the old topic", 10*time.Second, p.finds(popRequest{}, 0, 1, 2))

	// Fault: the topic is deleted and created again, and gets five messages.
	const deleteTopic = 215 // DELETE_TOPIC_IN_BROKER
	env.Inject(testenv.Fault{
		Name: "the topic is deleted and created again",
		Apply: func(ctx context.Context) error {
			request := testenv.RocketMQCommand{Fields: map[string]string{"topic": f.topic.Name}}
			if _, err := f.broker.Admin(ctx, deleteTopic, request); err != nil {
				return err
			}
			return f.broker.CreateTopic(ctx, testenv.RocketMQTopic{Name: f.topic.Name})
		},
		Bites: func(ctx context.Context) error {
			end, err := f.broker.MaxOffset(ctx, f.topic.Name, 0)
			if err == nil && end > 0 {
				return fmt.Errorf("the topic still has %d messages", end)
			}
			return err
		},
	})
	// The producer is back before the consumer. A pop of the empty topic would correct the position.
	for n := range 5 {
		f.sends(p, 10+n)
	}

	// Expectation: the group gets all five within 15 s.
	env.Recovers(getsNewTopic, 15*time.Second, f.consumesAll(p, 10, 11, 12, 13, 14))
}

var recreated = testenv.Case{
	Name:       "rocketmqpop/topic-recreated",
	Claim:      "a group gets all messages of a topic that was deleted and created again",
	Concurrent: true,
	KnownBad: []testenv.Combination{{
		Broker: "5.3.3", Fails: getsNewTopic, Symptom: testenv.Loss,
		Evidence: "the group had consumed three messages of the old topic, and skips the first three of the new one",
	}},
	KnownGood: []testenv.Combination{{Broker: "5.4.0"}},
}

const getsNewTopic = "the group gets each message of the new topic"
