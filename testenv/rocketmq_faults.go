package testenv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/rawgrpc"
)

// MoveBroker returns a one-shot fault: the broker with this ID restarts at a new address, with its name and data, like
// a rescheduled pod. Clients of the remoting protocol learn the address from the name server. The proxy keeps its
// route, so gRPC clients see only a restart. It takes effect once the former address refuses connections.
func (r *RocketMQ) MoveBroker(id int) Fault {
	r.requireOwn("MoveBroker")
	r.holder.Helper()
	r.requireNoInstances("MoveBroker")
	node := r.Node(id)
	choose := func() (fault.Nodes, error) { return node.nodes, nil }
	keep := func(former *link.Link) { r.holder.Scope.CloseAtEnd("a former address", func() { _ = former.Close() }) }
	f := Fault{Name: "a new address for " + node.nodes.Name(), ofBroker: true, hits: node, BitesWithin: changeLimit}
	return f.gracefully().with(fault.MoveAddresses(choose, keep, r.roundTrip))
}

// ChangeSecret returns the fault of a secret key that was changed: brokers and proxy reject the old one, and
// [RocketMQ.Credentials] returns the new one. Healing restores the old key. Use [Fault.Lasting] to test a client that
// is given the new key.
func (r *RocketMQ) ChangeSecret() Fault {
	r.requireOwn("ChangeSecret")
	return Fault{Name: "the client's secret key is changed"}.with(r.control().ChangeSecret(r.login, r.changed.Store))
}

// RocketMQFrames selects requests or responses of gRPC or the remoting protocol. They are counted over all nodes and
// connections of the test, from the fault's injection on.
type RocketMQFrames struct {
	// Request is a name in RocketMQ's RequestCode.java for the remoting protocol: "PULL_MESSAGE". "SEND_MESSAGE"
	// includes SEND_MESSAGE_V2 and SEND_BATCH_MESSAGE.
	//
	// For gRPC it is a method of the proxy, such as "ReceiveMessage", and needs [RocketMQ.Intercept].
	Request string
	// Responses selects the responses instead of the requests. For gRPC, only successful responses are selected, which
	// excludes empty polls.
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
	if rocketmq.Frames(f).IsGRPC() {
		return rocketmq.CallErrors(f.Request, f.Responses)
	}
	return frames.Errors(f.Request, f.Responses)
}

// Hold returns a fault that holds frames back until it is healed. With remoting, later frames of the same connection
// and direction wait behind them. It takes effect when a frame is held.
func (r *RocketMQ) Hold(f RocketMQFrames) Fault {
	return r.frames(f, "held", framing.Hold(), rocketmq.WaitFor(math.MaxInt64))
}

// Delay is like [RocketMQ.Hold], but holds each frame for at most d.
func (r *RocketMQ) Delay(f RocketMQFrames, d time.Duration) Fault {
	return r.frames(f, fmt.Sprintf("delayed by %v", d), framing.Delay(d), rocketmq.WaitFor(d))
}

// Drop returns a fault that drops frames and keeps their connections open. It takes effect when a frame was dropped.
func (r *RocketMQ) Drop(f RocketMQFrames) Fault {
	return r.frames(f, "dropped", framing.Drop(), rocketmq.OnCall(rawgrpc.Drop))
}

// Lose is like [RocketMQ.Drop], but also resets the connection of each dropped frame.
func (r *RocketMQ) Lose(f RocketMQFrames) Fault {
	return r.frames(f, "lost", framing.Lose(), rocketmq.OnCall(rawgrpc.Lose))
}

// Truncate returns a fault that delivers the first half of a response and resets its connection. With gRPC, that is
// half of its messages, without the trailers. It takes effect when a response was truncated.
func (r *RocketMQ) Truncate(responses RocketMQFrames) Fault {
	if !responses.Responses {
		return responses.invalid("truncated", errors.New("only responses can be truncated: use RocketMQResponses"))
	}
	return r.frames(responses, "truncated", framing.Truncate(), rocketmq.OnCall(rawgrpc.Truncate))
}

// Fail returns a fault that injects an error response, such as "SYSTEM_BUSY" or "TOO_MANY_REQUESTS". Selected requests
// get the error and are not applied. Selected responses are replaced with it, after the request was applied. A code
// that a real broker cannot return in that situation is rejected: see [RocketMQFrames.Errors]. It takes effect when a
// request has failed.
func (r *RocketMQ) Fail(f RocketMQFrames, code string) Fault {
	become := failedWith(code, f.Responses)
	if !slices.Contains(f.Errors(), code) {
		return f.invalid(become, fmt.Errorf(
			"invalid error code %q for %v: valid codes are %v for requests (not applied) and %v for responses (applied)",
			code, f, RocketMQRequests(f.Request).Errors(), RocketMQResponses(f.Request).Errors()))
	}
	if rocketmq.Frames(f).IsGRPC() {
		respond := rawgrpc.Respond(func(c rawgrpc.Call) ([]byte, error) { return rocketmq.FailCall(c, code) })
		return r.calls(f, become, rocketmq.OnCall(respond), f.Nth > 0)
	}
	return r.frames(f, become, framing.Edit(frames.Fail(code)), nil)
}

func (r *RocketMQ) frames(f RocketMQFrames, become string, remoting framing.Action, grpc rocketmq.CallAction) Fault {
	spent := f.Nth > 0 && !remoting.Waits()
	if rocketmq.Frames(f).IsGRPC() {
		return r.calls(f, become, grpc, spent)
	}
	if r.isAttached() {
		return f.invalid(become, errOnlyProxy)
	}
	match := func(context.Context) (framing.Match, error) { return rocketmq.Frames(f).Match() }
	name := frameName(f, f.Nth, become) + r.nodes.Suffix()
	return Fault{Name: name, ofLinks: true, spent: spent}.with(fault.OnFrames(r.wire, match, become, remoting))
}

func (r *RocketMQ) calls(f RocketMQFrames, become string, action rocketmq.CallAction, spent bool) Fault {
	intercepted := func() *rawgrpc.Relay { return cmp.Or(r.intercepted, new(Relay)).relay }
	name := frameName(f, f.Nth, become) + r.nodes.Suffix()
	return Fault{Name: name, spent: spent}.with(rocketmq.Frames(f).OnCalls(intercepted, become, action))
}

func (f RocketMQFrames) invalid(become string, reason error) Fault {
	if err := rocketmq.Frames(f).Validate(); err != nil {
		reason = err
	}
	fail := func(context.Context) error { return reason }
	return Fault{Name: frameName(f, f.Nth, become), Apply: fail, Bites: fail}
}

// String describes the selection: "response 2 to PULL_MESSAGE".
func (f RocketMQFrames) String() string { return describeFrames(f.Request, f.Responses, f.Nth) }
