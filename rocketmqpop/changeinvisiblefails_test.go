package rocketmqpop

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/brokerfault/brokerfault/testenv"
)

// When its handler fails, a push consumer of an unordered group schedules the redelivery by changing the message's
// invisible time. If that call fails, whether with a gRPC error or with an error in the proxy's response, the message
// must still be redelivered.
func TestMessageIsRedeliveredAfterFailedChangeOfInvisibleTime(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq-clients/issues/1265", rmq.NewPushConsumer, nackFails)

	// Setup: a push consumer behind a relay fails the first delivery of each odd message.
	f := newFixture(t, env, fixtureSpec{normal: true})
	relay, got := f.pushBehindRelay(t, func(n, times int) bool { return times > 1 || n%2 == 0 })
	sender := newPopper(t, f, f.broker.Endpoint())
	rules := failing(t, "ChangeInvisibleDuration", &v2.ChangeInvisibleDurationResponse{Status: internalError})
	for i, rule := range rules {
		n := 1 + 2*i

		// Fault: one change of the invisible time fails, in each of the two ways.
		env.Inject(relay.Fault("a change of the invisible time fails", rule, func(ctx context.Context) error {
			return sender.send(ctx, n)
		}))

		// Expectation: the message is delivered a second time, and the next message once.
		env.Recovers("the message is redelivered", 20*time.Second, got.times(n, 2))
		// The next message is not sent earlier, because a client whose call was rejected closes its connection, and the
		// proxy would give that message to the receive that was waiting there.
		f.sends(sender, n+1)
		env.Recovers("the message behind it is consumed", 20*time.Second, got.times(n+1, 1))
	}
	env.Holds("each redelivery follows a change of the invisible time", 2*time.Second, func(ctx context.Context) error {
		// The client changes the invisible time again if the response to a change takes more than three seconds.
		changed := len(relay.Calls("ChangeInvisibleDuration")) - len(rules)
		if all := got.all(); len(all) > 5+changed {
			return fmt.Errorf("of 5 messages, whose invisible time was changed %d times, %d were delivered: %v", changed, len(all), all)
		}
		return errors.Join(got.times(2, 1)(ctx), got.times(4, 1)(ctx))
	})
}

var nackFails = testenv.Case{
	Name:       "rocketmqpop/change-invisible-fails",
	Claim:      "an unconsumed message is redelivered although changing its invisible time failed once",
	Concurrent: true,
	KnownGood:  []testenv.Combination{{Client: "v5.1.3"}, {Client: "v5.1.4"}},
}
