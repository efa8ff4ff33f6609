package rocketmqpop

import (
	"context"
	"errors"
	"testing"
	"time"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/proto"

	"github.com/brokerfault/brokerfault/testenv"
)

const (
	sameAttempt = "the retry carries the attempt ID of the lost receive"
	backSoon    = "the messages of the lost answer are consumed"
	newAttempt  = "the retry after the deadline carries a new attempt ID"
	blocked     = "the queue is blocked while the proxy renews the lost messages, for 3 h by default: for all of 700 s with v5.1.3, " +
		"of 300 s with v5.1.4, and for 62 s with a renewal of 15 s at most"
	// onlyJava says that only the Java client has a public report of this bug.
	onlyJava = "https://github.com/apache/rocketmq-clients/issues/1321 is the same of the Java client; no report of the Go client was found"
)

var pushRetry = testenv.Case{
	Name:       "rocketmqpop/push-retry-attempt",
	Claim:      "the push consumer's retry after a lost response reuses the attempt ID",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{Client: "v5.1.3", Evidence: newAttempt, Fails: sameAttempt, Open: onlyJava, Symptom: testenv.Violation, Versions: ">=v5.1.3"},
		{Client: "v5.1.4", Evidence: newAttempt, Fails: sameAttempt, Open: onlyJava, Symptom: testenv.Violation},
	},
}

func TestPushConsumerRetriesLostReceiveWithItsAttemptID(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq-clients/issues/1321", underTest, pushRetry)
	f := newFixture(t, env, fixtureSpec{})
	relay, _ := f.pushBehindRelay(t, acceptAll)
	env.Inject(f.loseResponse(relay, newPopper(t, f, f.broker.Endpoint()), 1, 2, 3))
	f.witnessKept(t, relay)
	env.Recovers(sameAttempt, 15*time.Second, retried(relay, 1))
}

var pushBlocked = testenv.Case{
	Name:       "rocketmqpop/push-lost-answer",
	Claim:      "the messages of a lost response reach the push consumer with its next receive",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{Client: "v5.1.3", Broker: "5.5.1", Evidence: blocked, Fails: backSoon, Open: onlyJava, Symptom: testenv.Stall, Versions: ">=v5.1.3"},
		{Client: "v5.1.3", Broker: "5.5.0", Evidence: blocked, Fails: backSoon, Open: onlyJava, Symptom: testenv.Stall, Versions: ">=v5.1.3"},
		{Client: "v5.1.3", Broker: "5.4.0", Evidence: blocked, Fails: backSoon, Open: onlyJava, Symptom: testenv.Stall, Versions: ">=v5.1.3"},
		{Client: "v5.1.4", Broker: "5.5.1", Evidence: blocked, Fails: backSoon, Open: onlyJava, Symptom: testenv.Stall},
		{Client: "v5.1.4", Broker: "5.5.0", Evidence: blocked, Fails: backSoon, Open: onlyJava, Symptom: testenv.Stall},
		{Client: "v5.1.4", Broker: "5.4.0", Evidence: blocked, Fails: backSoon, Open: onlyJava, Symptom: testenv.Stall},
	},
	// The proxies of these versions do not renew (renewal_test.go), so the messages are available
	// again in time.
	KnownGood: []testenv.Combination{{Broker: "5.3.3"}, {Broker: "5.2.0"}},
}

func TestPushConsumerConsumesMessagesOfLostAnswer(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq-clients/issues/1321", underTest, pushBlocked)
	f := newFixture(t, env, fixtureSpec{})
	relay, got := f.pushBehindRelay(t, acceptAll)
	env.Inject(f.loseResponse(relay, newPopper(t, f, f.broker.Endpoint()), 1, 2, 3))
	f.witnessKept(t, relay)
	f.consumesLost(got)
}

var attemptKept = testenv.Case{
	Name:       "rocketmqpop/push-lost-answer-attempt-kept",
	Claim:      "when an intermediary writes the lost attempt ID into the retry, its messages reach the push consumer immediately",
	Concurrent: true,
}

// This test shows that the push consumer lacks only the attempt ID, and that the check above can succeed.
func TestMessagesOfLostAnswerComeOnceTheAttemptIDIsKept(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq-clients/issues/1321", underTest, attemptKept)
	f := newFixture(t, env, fixtureSpec{})
	relay, got := f.pushBehindRelay(t, acceptAll)
	relay.Add(&testenv.RelayRule{
		Method:  receiveMethod,
		Matches: func(testenv.RelayCall) bool { return lostAttempt(relay, 1) != "" },
		Rewrite: func(request []byte) []byte { return withAttempt(request, lostAttempt(relay, 1)) },
	})
	env.Inject(f.loseResponse(relay, newPopper(t, f, f.broker.Endpoint()), 1, 2, 3))
	f.consumesLost(got)
}

// witnessKept sets a witness whose client retries correctly.
func (f *fixture) witnessKept(t *testing.T, relay *testenv.Relay) {
	t.Helper()
	p := newPopper(t, f, f.broker.Endpoint())
	f.env.Witness("a receive with the attempt ID of the lost one finds its messages", func(ctx context.Context) error {
		got, err := p.pop(ctx, popRequest{attempt: lostAttempt(relay, 1)})
		if err == nil && len(got) == 0 {
			err = errors.New("it is answered empty")
		}
		return err
	})
}

func (f *fixture) consumesLost(got *deliveries) {
	// The client's receive takes up to 5 s, for a poll of 2 s and a request timeout of 3 s; then it retries
	// immediately.
	f.env.Recovers(backSoon, 15*time.Second, got.upTo(4))
	f.env.Within("in order, and none twice", time.Second, testenv.NoRetry(got.inOrder(4)))
	f.env.Within("all are consumed", 10*time.Second, f.allConsumed)
}

func withAttempt(request []byte, attempt string) []byte {
	var r v2.ReceiveMessageRequest
	if proto.Unmarshal(request, &r) != nil {
		return request
	}
	r.AttemptId = &attempt
	changed, err := proto.Marshal(&r)
	if err != nil {
		return request
	}
	return changed
}

// pushBehindRelay starts a push consumer behind a relay, and waits until it has consumed message
// 0. Its listener consumes a message if takes returns true for its number and the count of its
// deliveries so far.
func (f *fixture) pushBehindRelay(t *testing.T, takes func(number, times int) bool) (*testenv.Relay, *deliveries) {
	t.Helper()
	relay, got := f.broker.Relay(), &deliveries{}
	f.keepLog()
	f.push(t, relay.Address(), f.group, got.listener(takes))
	f.sends(newPopper(t, f, f.broker.Endpoint()), 0)
	f.env.Within("the push consumer consumes before the fault", 15*time.Second, got.upTo(1))
	f.env.Within("and acknowledges", 10*time.Second, f.allConsumed)
	return relay, got
}

func acceptAll(int, int) bool { return true }
