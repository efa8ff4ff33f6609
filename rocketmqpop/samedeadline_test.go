package rocketmqpop

import (
	"context"
	"fmt"
	"testing"
	"time"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/brokerfault/brokerfault/testenv"
)

// PopKv keeps a record of each unacknowledged message, whose key has the millisecond at which the invisible time ends.
// A renewal writes the new record and then deletes the old one. Up to 5.5.0, that deletes the only record if both end
// in the same millisecond, as they soon do for a consumer that renews up to a fixed deadline.
func TestMessageIsRedeliveredAfterRenewalToSameDeadline(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/10276", testenv.NoClient, sameDeadline)

	// Setup: an unordered group has two messages.
	f := newFixture(t, env, fixtureSpec{normal: true})
	p := newPopper(t, f, f.broker.Endpoint())
	f.sends(p, 0)
	f.sends(p, 1)

	// Fault: a consumer pops both, renews the first to the deadline that it already has, and acknowledges neither.
	var held []*v2.Message
	env.Inject(testenv.Fault{
		Name: "a consumer renews message 0 to the same deadline, and crashes",
		Apply: func(ctx context.Context) (err error) {
			if held, err = p.pop(ctx, popRequest{invisible: 8 * time.Second}); err != nil {
				return err
			}
			return same([]int{0, 1}, numbers(held))
		},
		// Whether a renewal hits the millisecond depends on its latency, so the proof renews until one does.
		Bites: func(ctx context.Context) error {
			before, err := invisibleUntil(held[0])
			if err != nil {
				return testenv.Permanent(err)
			}
			deadline := time.Now().Add(7 * time.Second).Truncate(2 * time.Second)
			if err := p.changeInvisible(ctx, held[0], time.Until(deadline)); err != nil {
				return err
			}
			after, err := invisibleUntil(held[0])
			if err == nil && after != before {
				return fmt.Errorf("the renewal has moved the deadline by %d ms", after-before)
			}
			return err
		},
	})

	// Expectation: both messages are delivered again within 25 s.
	env.Recovers(redeliversBoth, 25*time.Second, f.consumesAll(p, 0, 1))
}

var sameDeadline = testenv.Case{
	Name:       "rocketmqpop/same-deadline",
	Claim:      "an unacknowledged message is delivered again after a renewal that has not moved the end of its invisible time",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{Broker: "5.3.3", Fails: redeliversBoth, Symptom: testenv.Loss, Evidence: renewedIsLost},
		{Broker: "5.4.0", Fails: redeliversBoth, Symptom: testenv.Loss, Evidence: renewedIsLost},
		{Broker: "5.5.0", Fails: redeliversBoth, Symptom: testenv.Loss, Evidence: renewedIsLost},
	},
	KnownGood: []testenv.Combination{{Broker: "5.5.1"}},
}

const redeliversBoth = "both unacknowledged messages are delivered again"

const renewedIsLost = "the renewed message is not redelivered within 25 s, although the other message of the same pop is"

// invisibleUntil returns the broker's time in milliseconds at which a message becomes visible. Its receipt handle
// begins with an offset, the time of the pop and the invisible time (ReceiptHandle.java).
func invisibleUntil(m *v2.Message) (int64, error) {
	var offset, popped, invisible int64
	handle := m.GetSystemProperties().GetReceiptHandle()
	if _, err := fmt.Sscan(handle, &offset, &popped, &invisible); err != nil {
		return 0, fmt.Errorf("parse the receipt handle %q: %w", handle, err)
	}
	return popped + invisible, nil
}
