package rocketmqpop

import (
	"context"
	"errors"
	"fmt"
	"slices"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/proto"

	"github.com/brokerfault/brokerfault/testenv"
)

// received decodes the messages in the response to a receive.
func received(c testenv.RelayCall) []*v2.Message {
	var all []*v2.Message
	for _, response := range c.Answers {
		var r v2.ReceiveMessageResponse
		if proto.Unmarshal(response, &r) == nil && r.GetMessage() != nil {
			all = append(all, r.GetMessage())
		}
	}
	return all
}

func hasMessages(c testenv.RelayCall) bool { return len(received(c)) > 0 }

func attemptOf(c testenv.RelayCall) string {
	var r v2.ReceiveMessageRequest
	if proto.Unmarshal(c.Request, &r) != nil {
		return ""
	}
	return r.GetAttemptId()
}

const receiveMethod = "ReceiveMessage"

// loseResponse returns the fault of a receive whose response, with messages of these numbers, is
// lost.
func (f *fixture) loseResponse(relay *testenv.Relay, sender *popper, numbers ...int) testenv.Fault {
	rule := &testenv.RelayRule{Method: receiveMethod, Matches: hasMessages, Swallow: true}
	return relay.Fault("the response to a receive is lost", rule, func(ctx context.Context) error {
		return sender.send(ctx, numbers...)
	})
}

// lostAttempt returns the attempt ID of the lost receive whose response began with this number, or
// an empty string if there was none.
func lostAttempt(relay *testenv.Relay, number int) string {
	if i := lostCall(relay.Calls(receiveMethod), number); i >= 0 {
		return attemptOf(relay.Calls(receiveMethod)[i])
	}
	return ""
}

func lostCall(calls []testenv.RelayCall, number int) int {
	return slices.IndexFunc(calls, func(c testenv.RelayCall) bool {
		got := numbers(received(c))
		return len(got) > 0 && got[0] == number
	})
}

// retried returns the probe "the lost receive whose response began with this number was retried
// with the same attempt ID".
func retried(relay *testenv.Relay, number int) testenv.Probe {
	return func(context.Context) error {
		calls := relay.Calls(receiveMethod)
		i := lostCall(calls, number)
		if i < 0 {
			return fmt.Errorf("none of %d receives has returned message %d", len(calls), number)
		}
		if i+1 == len(calls) {
			return errors.New("there was no retry yet")
		}
		if lost, retry := attemptOf(calls[i]), attemptOf(calls[i+1]); lost != retry {
			return testenv.Permanent(fmt.Errorf("the retry carries the attempt ID %q, the lost one carried %q", retry, lost))
		}
		return nil
	}
}
