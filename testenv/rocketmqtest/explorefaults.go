package rocketmqtest

import (
	"cmp"
	"context"

	"google.golang.org/grpc"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/explore"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/network/rawgrpc"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq/frames"
)

func addFrameFaults(q *explore.Request, wire call) {
	frameType, _, _ := frames.Type(wire.name)
	q.Faults = append(explore.RequestFaults(frameType), explore.ResponseFaults(frameType)...)
	q.Sent = explore.SentFrames(frameType)
	for _, d := range []link.Direction{link.Up, link.Down} {
		for _, code := range frames.Errors(wire.name, d == link.Down) {
			q.Faults = append(q.Faults, explore.OnFrames(explore.ErrorName(code, d == link.Down), frameType, d, explore.Always(framing.Edit(frames.Fail(code)))))
		}
	}
}

func addMethodFaults(q *explore.Request, wire call) {
	method := wire.name
	q.Sent = func(p *explore.Path) int { return p.Relay.Count(method, func(rawgrpc.Call) bool { return true }) }
	always := func(a rawgrpc.Action) func(explore.Injection) rawgrpc.Action {
		return func(explore.Injection) rawgrpc.Action { return a }
	}
	for side, applied := range []bool{false, true} {
		if applied && method == rocketmq.Telemetry { // a stream has no single response
			break
		}
		part := [...]string{"request", "response"}[side]
		delayed := onCalls(part+"-delayed", method, applied, func(in explore.Injection) rawgrpc.Action { return rawgrpc.Wait(nil, in.For) })
		delayed.Timed = true
		q.Faults = append(q.Faults, onCalls(part+"-lost", method, applied, always(rawgrpc.Lose)), delayed)
		if applied {
			dropped := onCalls("response-dropped", method, true, always(rawgrpc.Drop))
			dropped.Silent = true
			q.Faults = append(q.Faults, onCalls("response-truncated", method, true, always(rawgrpc.Truncate)), dropped)
		}
		for _, code := range rocketmq.CallErrors(method, applied) {
			respond := rawgrpc.Respond(func(c rawgrpc.Call) ([]byte, error) { return rocketmq.FailCall(c, code) })
			q.Faults = append(q.Faults, onCalls(explore.ErrorName(code, applied), method, applied, always(respond)))
		}
	}
}

// onCalls returns the fault that applies an action to the next calls of a method: before the proxy gets them, or after
// they have succeeded.
func onCalls(name, method string, applied bool, action func(explore.Injection) rawgrpc.Action) explore.Fault {
	return explore.Fault{Name: name, Counted: true, Inject: func(ctx context.Context, in explore.Injection) error {
		const everyCall = -1
		rule := &rawgrpc.Rule{
			Method: method, Unmade: !applied, Times: cmp.Or(in.Times, everyCall),
			Matches: func(c rawgrpc.Call) bool { return !applied || rocketmq.Succeeded(c) },
			Action: func(client grpc.ServerStream, c rawgrpc.Call, proceed func() error) error {
				in.Hit()
				return action(in)(client, c, proceed)
			},
		}
		in.Relay.Add(rule)
		context.AfterFunc(ctx, func() { in.Relay.Remove(rule) })
		return nil
	}}
}
