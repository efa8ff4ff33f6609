package testenv

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/network/rawgrpc"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq/frames"
)

// RocketMQFrames selects requests or responses of either protocol. They are counted over all nodes and
// connections of the test, from the fault's injection on.
type RocketMQFrames struct {
	// Request is a name in [RequestCode.java] for the remoting protocol: "PULL_MESSAGE". "SEND_MESSAGE"
	// includes SEND_MESSAGE_V2 and SEND_BATCH_MESSAGE.
	//
	// For gRPC it is a method of the proxy, such as "ReceiveMessage", and needs [RocketMQ.Intercept].
	//
	// [RequestCode.java]: https://github.com/apache/rocketmq/blob/develop/remoting/src/main/java/org/apache/rocketmq/remoting/protocol/RequestCode.java
	Request string
	// Responses selects the responses instead of the requests. For gRPC, only successful responses
	// count, so empty polls pass.
	Responses bool
	// Nth selects only the n-th frame, counted from 1. Zero selects all.
	Nth int
}

// RocketMQRequests selects all requests of a name, such as "SEND_MESSAGE" or "AckMessage", whoever
// sends them: "NOTIFY_CONSUMER_IDS_CHANGED" comes from the broker.
func RocketMQRequests(name string) RocketMQFrames { return RocketMQFrames{Request: name} }

// RocketMQResponses selects all responses to requests of a name.
func RocketMQResponses(name string) RocketMQFrames {
	return RocketMQFrames{Request: name, Responses: true}
}

// Only selects the n-th of these frames, counted from 1.
func (f RocketMQFrames) Only(n int) RocketMQFrames {
	f.Nth = n
	return f
}

// Errors returns the codes that [RocketMQ.Fail] accepts for these frames.
func (f RocketMQFrames) Errors() []string {
	if f.isGRPC() {
		return rocketmq.CallErrors(f.Request, f.Responses)
	}
	return frames.Errors(f.Request, f.Responses)
}

// Hold holds frames back until the fault is healed. With remoting, later frames of the same connection
// and direction wait behind them. It takes effect when a frame is held.
func (r *RocketMQ) Hold(f RocketMQFrames) Fault {
	return r.frames(f, "held", framing.Hold(), waitFor(math.MaxInt64))
}

// Delay is like [RocketMQ.Hold], but holds each frame for at most d.
func (r *RocketMQ) Delay(f RocketMQFrames, d time.Duration) Fault {
	return r.frames(f, fmt.Sprintf("delayed by %v", d), framing.Delay(d), waitFor(d))
}

// Drop drops frames and keeps their connections open. It takes effect when a frame was dropped.
func (r *RocketMQ) Drop(f RocketMQFrames) Fault {
	return r.frames(f, "dropped", framing.Drop(), onCall(rawgrpc.Drop))
}

// Lose drops frames and resets their connections. It takes effect when a frame was lost.
func (r *RocketMQ) Lose(f RocketMQFrames) Fault {
	return r.frames(f, "lost", framing.Lose(), onCall(rawgrpc.Lose))
}

// Truncate delivers the first half of a response and resets its connection. With gRPC, that is half of
// its messages, without the trailers. It takes effect when a response was truncated.
func (r *RocketMQ) Truncate(responses RocketMQFrames) Fault {
	if !responses.Responses {
		return responses.invalid("truncated", errors.New("only responses can be truncated: use RocketMQResponses"))
	}
	return r.frames(responses, "truncated", framing.Truncate(), onCall(rawgrpc.Truncate))
}

// Fail injects an error response, such as "SYSTEM_BUSY" or "TOO_MANY_REQUESTS". Selected requests get
// the error and are not applied. Selected responses are replaced with it, after the request was applied.
// A code that a real broker cannot return in that situation is rejected: see [RocketMQFrames.Errors].
// It takes effect when a request has failed.
func (r *RocketMQ) Fail(f RocketMQFrames, code string) Fault {
	become := "rejected with " + code
	if f.Responses {
		become = "replaced with " + code
	}
	if !slices.Contains(f.Errors(), code) {
		return f.invalid(become, fmt.Errorf("invalid error code %q for %v: valid codes are %v for requests (not applied) and %v for responses (applied)",
			code, f, RocketMQRequests(f.Request).Errors(), RocketMQResponses(f.Request).Errors()))
	}
	if f.isGRPC() {
		return r.calls(f, become, onCall(rawgrpc.Respond(func(c rawgrpc.Call) ([]byte, error) { return rocketmq.FailCall(c, code) })))
	}
	return r.frames(f, become, framing.Edit(frames.Fail(code)), nil)
}

// Seen returns how many of these frames have reached the test's links. It ignores Nth.
func (r *RocketMQ) Seen(f RocketMQFrames) int {
	if f.isGRPC() && r.intercepted != nil {
		return r.intercepted.relay.Count(f.Request, f.selects)
	}
	m, err := f.match()
	if err != nil {
		return 0
	}
	return int(r.wire.Seen(m.Type, m.Direction))
}

// callAction returns the action of one injection of a gRPC fault.
type callAction func(healed <-chan struct{}) rawgrpc.Action

func onCall(a rawgrpc.Action) callAction {
	return func(<-chan struct{}) rawgrpc.Action { return a }
}

func waitFor(limit time.Duration) callAction {
	return func(healed <-chan struct{}) rawgrpc.Action { return rawgrpc.Wait(healed, limit) }
}

func (r *RocketMQ) frames(f RocketMQFrames, become string, remoting framing.Action, grpc callAction) Fault {
	if f.isGRPC() {
		return r.calls(f, become, grpc)
	}
	if r.isAttached() {
		return f.invalid(become, errOnlyProxy)
	}
	match := func(context.Context) (framing.Match, error) { return f.match() }
	return frameFault{name: frameName(f, f.Nth, become), rules: r.wire, match: match, become: become, action: remoting, suffix: r.suffix}.fault()
}

// calls returns a fault of gRPC calls.
func (r *RocketMQ) calls(f RocketMQFrames, become string, action callAction) Fault {
	var rule *rawgrpc.Rule
	remove := func() {}
	return Fault{
		Name:   frameName(f, f.Nth, become) + r.suffix,
		effect: func() string { return effectIf(rule != nil && rule.Touched() > 0, "had a call "+become) },
		Apply: func(context.Context) error {
			if err := f.validate(); err != nil {
				return err
			}
			if r.intercepted == nil {
				return fmt.Errorf("%s is a gRPC method: call RocketMQ.Intercept before the client connects", f.Request)
			}
			healed := make(chan struct{})
			rule = &rawgrpc.Rule{Method: f.Request, Unmade: !f.Responses, Matches: f.selects, Times: -1, Action: action(healed)}
			if f.Nth > 0 {
				rule.Skip, rule.Times = f.Nth-1, 1
			}
			r.intercepted.relay.Add(rule)
			remove = sync.OnceFunc(func() {
				r.intercepted.relay.Remove(rule)
				close(healed)
			})
			return nil
		},
		Bites: func(ctx context.Context) error { return rule.Bites(ctx) },
		Heal:  func(context.Context) error { remove(); return nil },
	}
}

func (f RocketMQFrames) isGRPC() bool { return slices.Contains(rocketmq.Methods, f.Request) }

func (f RocketMQFrames) selects(c rawgrpc.Call) bool { return !f.Responses || rocketmq.Succeeded(c) }

// invalid returns a fault that cannot be applied.
func (f RocketMQFrames) invalid(become string, reason error) Fault {
	if err := f.validate(); err != nil {
		reason = err
	}
	fail := func(context.Context) error { return reason }
	return Fault{Name: frameName(f, f.Nth, become), Apply: fail, Bites: fail}
}

func (f RocketMQFrames) validate() error {
	switch _, _, known := frames.Type(f.Request); {
	case !known && !f.isGRPC():
		return fmt.Errorf("unknown RocketMQ request %q: remoting has %s; gRPC has %s", f.Request, strings.Join(frames.Names(), ", "), strings.Join(rocketmq.Methods, ", "))
	case f.Nth < 0:
		return fmt.Errorf("frame number %d: it cannot be negative", f.Nth)
	case f.Responses && f.Request == rocketmq.Telemetry:
		return errors.New("only the request that opens a Telemetry stream can be selected")
	}
	return nil
}

func (f RocketMQFrames) match() (framing.Match, error) {
	frameType, fromBroker, known := frames.Type(f.Request)
	if !known {
		frameType = framing.Unknown
	}
	m := framing.Match{Type: frameType, Nth: int64(f.Nth)}
	if f.Responses != fromBroker {
		m.Direction = link.Down
	}
	return m, f.validate()
}

// String describes the selection: "response 2 to PULL_MESSAGE".
func (f RocketMQFrames) String() string {
	switch {
	case f.Responses && f.Nth > 0:
		return fmt.Sprintf("response %d to %s", f.Nth, f.Request)
	case f.Responses:
		return "responses to " + f.Request
	case f.Nth > 0:
		return fmt.Sprintf("%s request %d", f.Request, f.Nth)
	}
	return f.Request + " requests"
}
