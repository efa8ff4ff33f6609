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
	backSoon = "the messages of the lost response are consumed"
	blocked  = "the consumer does not get the lost messages within 15 s, because the proxy keeps renewing their invisible time; " +
		"a receive with the lost attempt ID gets them"
	// onlyJava says that only the Java client has a public report of this bug.
	onlyJava = "https://github.com/apache/rocketmq-clients/issues/1321 reports this bug for the Java client; " +
		"no report for the Go client was found"
)

// witnessKept sets a witness whose client retries correctly.
func (f *fixture) witnessKept(t *testing.T, relay *testenv.Relay) {
	t.Helper()
	p := newPopper(t, f, f.broker.Endpoint())
	f.env.Witness("a receive with the attempt ID of the lost one finds its messages", func(ctx context.Context) error {
		got, err := p.pop(ctx, popRequest{attempt: lostAttempt(relay, 1)})
		if err == nil && len(got) == 0 {
			err = errors.New("the response is empty")
		}
		return err
	})
}

func (f *fixture) consumesLost(got *deliveries) {
	// The client's receive takes up to 5 s, for a poll of 2 s and a request timeout of 3 s; then it retries
	// immediately.
	f.env.Named("messages/redelivered").Recovers(backSoon, 15*time.Second, got.upTo(4))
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
	f.env.Within("the push consumer acknowledges before the fault", 10*time.Second, f.allConsumed)
	return relay, got
}

func acceptAll(int, int) bool { return true }
