package rocketmqtest

import (
	"cmp"
	"context"

	"google.golang.org/grpc"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/explore"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/network/rawgrpc"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq/frames"
)

// grpcFaults has the weights of each method for producers, transactions and consumers.
func grpcFaults() []explore.Request {
	const atStart, later = true, false
	w := explore.Weights
	return []explore.Request{
		methodFaults("route", "QueryRoute", w(2, 1, 2), atStart),
		methodFaults("telemetry", rocketmq.Telemetry, w(2, 1, 2), atStart, "connections.reset"),
		methodFaults("send", rocketmq.SendMessage, w(16, 6, 0), later, "send", "send-sync", "commit"),
		methodFaults("end-transaction", "EndTransaction", w(0, 10, 0), later, "commit", "abort"),
		methodFaults("assignment", "QueryAssignment", w(0, 0, 2), atStart),
		methodFaults("receive", rocketmq.ReceiveMessage, w(0, 0, 6), later, "append"),
		methodFaults("ack", rocketmq.AckMessage, w(0, 0, 5), later, "append"),
		methodFaults("change-invisible-duration", "ChangeInvisibleDuration", w(0, 0, 2), later, "fail-handler"),
		methodFaults("termination", "NotifyClientTermination", w(1, 1, 1), later, "close"),
	}
}

func remotingFaults() []explore.Request {
	const atStart, later = true, false
	w := explore.Weights
	return []explore.Request{
		frameFaults("route", "GET_ROUTEINFO_BY_TOPIC", w(3, 2, 2), atStart),
		frameFaults("heartbeat", "HEART_BEAT", w(1, 1, 2), atStart),
		frameFaults("send", "SEND_MESSAGE", w(16, 10, 0), later, "send", "send-sync", "commit"),
		frameFaults("consumer-list", "GET_CONSUMER_LIST_BY_GROUP", w(0, 0, 2), atStart),
		frameFaults("query-offset", "QUERY_CONSUMER_OFFSET", w(0, 0, 2), atStart),
		frameFaults("pull", "PULL_MESSAGE", w(0, 0, 6), later, "append"),
		frameFaults("update-offset", "UPDATE_CONSUMER_OFFSET", w(0, 0, 2), later),
		frameFaults("send-back", "CONSUMER_SEND_MSG_BACK", w(0, 0, 2), later, "fail-handler"),
		frameFaults("lock", "LOCK_BATCH_MQ", w(0, 0, 1), atStart),
		frameFaults("unlock", "UNLOCK_BATCH_MQ", w(0, 0, 1), later, "close"),
		frameFaults("unregister", "UNREGISTER_CLIENT", w(1, 1, 1), later, "close"),
	}
}

func frameFaults(name, request string, weights map[schedule.Kind]int, atStart bool, causes ...string) explore.Request {
	frameType, _, _ := frames.Type(request)
	q := explore.Request{Name: name, Weights: weights, AtStart: atStart, Causes: causes, Faults: append(explore.RequestFaults(frameType), explore.ResponseFaults(frameType)...)}
	q.Sent = explore.SentFrames(frameType)
	for _, d := range []link.Direction{link.Up, link.Down} {
		for _, code := range frames.Errors(request, d == link.Down) {
			q.Faults = append(q.Faults, explore.OnFrames(explore.ErrorName(code, d == link.Down), frameType, d, explore.Always(framing.Edit(frames.Fail(code)))))
		}
	}
	return q
}

func methodFaults(name, method string, weights map[schedule.Kind]int, atStart bool, causes ...string) explore.Request {
	q := explore.Request{Name: name, Weights: weights, AtStart: atStart, Causes: causes}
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
	return q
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
