package rocketmqpop

import (
	"context"
	"fmt"
	"testing"
	"time"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/brokerfault/brokerfault/internal/background"
	"github.com/brokerfault/brokerfault/testenv"
)

// An unacknowledged message becomes visible again while a consumer is waiting in a long poll. The broker must wake that
// poll. For an unordered group, RocketMQ before 5.3.4 does not, so the redelivery arrives only when the poll ends: here
// after 18 s instead of 3 s.
func TestVisibleMessageWakesPollOfUnorderedGroup(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/9828", testenv.NoClient, wakesNormal)
	wakes(t, env, fixtureSpec{normal: true})
}

// A message of a FIFO group that becomes visible again must wake a waiting long poll too. No release is known to fail
// for such a group.
func TestVisibleMessageWakesPollOfOrderlyGroup(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/9828", testenv.NoClient, wakesFIFO)
	wakes(t, env, fixtureSpec{})
}

// With PopKv off, as it is by default, a broker before 5.3.4 has the same bug: a message of an unordered group that
// becomes visible again does not wake a waiting long poll, so its redelivery is one poll late.
func TestVisibleMessageWakesPollOfUnorderedGroupWithoutPopKV(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/9632", testenv.NoClient, wakesWithoutKV)
	wakes(t, env, fixtureSpec{normal: true, withoutKV: true})
}

func wakes(t *testing.T, env *testenv.Env, o fixtureSpec) {
	t.Helper()

	// Setup: a queue has one message.
	o.spec.ProxyConfig = longPollsFastRenewal
	f := newFixture(t, env, o)
	p := newPopper(t, f, f.broker.Endpoint())

	f.sends(p, 0)

	// Fault: the message is popped with an invisible time of 3 s, and not acknowledged.
	env.Inject(f.abandonPop(p, popRequest{invisible: wakeInvisible}, 0))

	// Expectation: a poll of 18 s that is already waiting gets the message well before its end.
	env.Recovers(wokenUp, wakePoll+5*time.Second, f.woken(p, 0, nil))

	// The same must hold for a message whose invisible time is shortened while the poll waits.
	f.sends(p, 1)
	var left []*v2.Message
	rejected := f.abandonPop(p, popRequest{}, 1)
	rejected.Apply = func(ctx context.Context) (err error) {
		if left, err = p.pop(ctx, popRequest{}); err != nil {
			return err
		}
		return same([]int{1}, numbers(left))
	}
	env.Inject(rejected)
	env.Recovers("a waiting poll gets the message when its invisible time was cut short", wakePoll+5*time.Second,
		f.woken(p, 1, func(ctx context.Context) error { return p.changeInvisible(ctx, left[0], wakeInvisible) }))
	env.Within("nothing is left", 5*time.Second, testenv.NoRetry(p.findsNothing))
}

var wakesNormal = testenv.Case{
	Name:       "rocketmqpop/wake-up",
	Claim:      "a message of an unordered group that becomes visible again wakes a waiting poll",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{Broker: "5.3.3", Evidence: notWoken, Fails: wokenUp, Symptom: testenv.Violation},
		{Broker: "5.2.0", Evidence: notWoken, Fails: wokenUp, Symptom: testenv.Violation},
	},
	KnownGood: []testenv.Combination{{Broker: "5.4.0"}},
}

var wakesFIFO = testenv.Case{
	Name:       "rocketmqpop/wake-up-fifo",
	Claim:      "a message of an orderly group that becomes visible again wakes a waiting poll",
	Concurrent: true,
}

var wakesWithoutKV = testenv.Case{
	Name:       "rocketmqpop/wake-up-without-popkv",
	Claim:      "a message of an unordered group that becomes visible again wakes a waiting poll, even without PopKv",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{Broker: "5.3.3", Evidence: notWoken, Fails: wokenUp, Symptom: testenv.Violation},
		{Broker: "5.2.0", Evidence: notWoken, Fails: wokenUp, Symptom: testenv.Violation},
	},
	KnownGood: []testenv.Combination{{Broker: "5.4.0"}},
}

const notWoken = "the message arrives when the poll of 18 s ends, although it is visible after 3 s"

const (
	wakePoll      = 18 * time.Second
	wakeInvisible = 3 * time.Second
	// wakeSlack covers the intervals at which the broker checks for messages that become visible, a second each.
	// Without PopKv the delays added up to 6 s where 20 threads competed for 2 CPUs. A poll that nothing wakes lasts
	// for all of wakePoll.
	wakeSlack = 10 * time.Second
	wokenUp   = "a waiting poll gets the message when its invisible time is over"
)

// woken returns the probe "a poll that begins before the message is visible gets it soon after".
// meanwhile, which may be nil, runs while the poll waits.
func (f *fixture) woken(p *popper, number int, meanwhile testenv.Probe) testenv.Probe {
	return testenv.NoRetry(func(ctx context.Context) error {
		var got []*v2.Message
		began, poll := time.Now(), background.NewCall()
		go func() {
			var err error
			got, err = p.pop(ctx, popRequest{wait: wakePoll})
			poll.Finish(err)
		}()
		if meanwhile != nil {
			pause(ctx, 500*time.Millisecond) // until the poll has arrived
			if err := meanwhile(ctx); err != nil {
				return err
			}
		}
		if err := poll.Succeeds(ctx); err != nil {
			return err
		}
		took := time.Since(began).Round(time.Millisecond)
		f.env.Note("the poll took %v", took)
		if err := same([]int{number}, numbers(got)); err != nil {
			return fmt.Errorf("after %v: %w", took, err)
		}
		if took > wakeInvisible+wakeSlack {
			return fmt.Errorf("it arrived after %v of a poll of %v, although it was visible after %v", took, wakePoll, wakeInvisible)
		}
		return p.ack(ctx, got...)
	})
}
