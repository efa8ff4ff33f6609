package rocketmq

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/rawgrpc"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/requestlog"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
)

var roles = map[string]tally.Role{
	SendMessage: tally.Send, ReceiveMessage: tally.Receive, AckMessage: tally.Acknowledge,
	"Heartbeat": tally.Heartbeat, "EndTransaction": tally.Transaction,
	"QueryRoute": tally.Lookup, "QueryAssignment": tally.Lookup, Telemetry: tally.Lookup,
}

const (
	messageNotFound, illegalPollingTime = 40401, 40018
	// renewedInvisibility is how long a message stays invisible after the proxy stops renewing its invisible time.
	renewedInvisibility = time.Minute
)

// Tally is the [tally.Decoder] of the calls to a gRPC proxy.
func Tally(c *tally.Conn) (up, down tally.Reader) {
	kindOf := func(method string) tally.Kind {
		return tally.Kind{
			Name: method, Role: roles[method],
			Dispatched: method == ReceiveMessage, OneWay: method == Telemetry, Directs: method == "QueryAssignment",
		}
	}
	service := rawgrpc.Service{Stream: Telemetry, KindOf: kindOf, SubjectOf: subjectOf, Asked: noteRequest, Ended: noteCall}
	return rawgrpc.Decode(c, service)
}

// noteRequest records a consumer's poll. It records an acknowledgement as an attempt, because the broker may apply it although
// its response is lost.
func noteRequest(c *tally.Conn, kind tally.Kind, call rawgrpc.Call) {
	if kind.Role == tally.Receive {
		c.Consume(FirstResource(fields(call.Request)))
	}
	if kind.Role == tally.Acknowledge {
		source, ids := acknowledgedBy(call)
		for _, id := range ids {
			c.TryToAcknowledgeInDoubt(source, id)
		}
	}
}

// statusOf returns RocketMQ's status code, which is in one of the responses, or zero.
func statusOf(call rawgrpc.Call) (code uint64) {
	for _, response := range call.Answers {
		code = cmp.Or(code, fields(response).Nested(1).Uint(1))
	}
	return code
}

// noteCall records a finished call, and returns its result.
func noteCall(c *tally.Conn, kind tally.Kind, call rawgrpc.Call, deadline time.Time) requestlog.Result {
	code := statusOf(call)
	switch code {
	case 0:
	case popOK, messageNotFound:
		c.Succeed(kind)
	case illegalPollingTime:
		c.FailByDeadline(kind, codeOf(kind, code), deadline)
	default:
		c.Fail(kind, codeOf(kind, code))
	}
	switch kind.Role {
	case tally.Send:
		for _, message := range fields(call.Request).Repeated(1) {
			c.Send(FirstResource(message), 1)
		}
		if code == popOK {
			c.Confirm(int64(len(fields(call.Request).Repeated(1))))
		}
	case tally.Receive:
		noteDeliveries(c, call)
	case tally.Acknowledge:
		if code == popOK { // A call with several results has another status.
			source, ids := acknowledgedBy(call)
			for _, id := range ids {
				c.Acknowledge(source, id, id)
			}
		}
	}
	if kind.Name == forwardMessage && code == popOK {
		request := fields(call.Request)
		c.Forward(tally.Source{Group: FirstResource(request), Topic: request.Nested(2).Text(2)}, hashOf(request.Nested(4)))
	}
	return resultOf(call)
}

// otherErrors has the codes of the protocol that no fault injects.
var otherErrors = map[uint64]string{
	30000: "MULTIPLE_RESULTS", 40000: "BAD_REQUEST", 40001: "ILLEGAL_ACCESS_POINT", 40002: "ILLEGAL_TOPIC", 40003: "ILLEGAL_CONSUMER_GROUP",
	40004: "ILLEGAL_MESSAGE_TAG", 40005: "ILLEGAL_MESSAGE_KEY", 40006: "ILLEGAL_MESSAGE_GROUP", 40007: "ILLEGAL_MESSAGE_PROPERTY_KEY",
	40008: "INVALID_TRANSACTION_ID", 40009: "ILLEGAL_MESSAGE_ID", 40010: "ILLEGAL_FILTER_EXPRESSION", 40011: "ILLEGAL_INVISIBLE_TIME",
	40012: "ILLEGAL_DELIVERY_TIME", 40014: "MESSAGE_PROPERTY_CONFLICT_WITH_TYPE", 40016: "MESSAGE_CORRUPTED", 40017: "CLIENT_ID_REQUIRED",
	illegalPollingTime: "ILLEGAL_POLLING_TIME", 40019: "ILLEGAL_OFFSET", unauthorized: "UNAUTHORIZED", 40400: "NOT_FOUND",
	40403: "CONSUMER_GROUP_NOT_FOUND", 40404: "OFFSET_NOT_FOUND", 40800: "REQUEST_TIMEOUT", 41300: "PAYLOAD_TOO_LARGE",
	41301: "MESSAGE_BODY_TOO_LARGE", 41302: "MESSAGE_BODY_EMPTY", 42800: "PRECONDITION_FAILED", 43100: "REQUEST_HEADER_FIELDS_TOO_LARGE",
	43101: "MESSAGE_PROPERTIES_TOO_LARGE", 50000: "INTERNAL_ERROR", 50100: "NOT_IMPLEMENTED", 50500: "UNSUPPORTED",
	50501: "VERSION_UNSUPPORTED",
}

// timingErrors depend on when a request arrives, so a retry can succeed. The proxy returns ILLEGAL_POLLING_TIME if too
// little of a poll's deadline is left, for example because the poll has waited for a connection.
var timingErrors = []string{"TOO_MANY_REQUESTS", "REQUEST_TIMEOUT", "ILLEGAL_POLLING_TIME"}

func codeOf(kind tally.Kind, code uint64) tally.Code {
	name := cmp.Or(otherErrors[code], fmt.Sprint("error ", code))
	if i := slices.IndexFunc(callErrors, func(e callError) bool { return e.code == code }); i >= 0 {
		name = callErrors[i].name
	}
	if name == "UNRECOGNIZED_CLIENT_TYPE" { // A proxy that has restarted asks the client to send its settings again.
		return tally.Code{Name: name, Redirects: true, Remedy: Telemetry, Disables: true}
	}
	redirects := code == unauthorized
	// The codes follow those of HTTP, so these say that the request itself is wrong.
	isInvalid := code/10_000 == 4 && !slices.Contains(timingErrors, name)
	carriesMessages := kind.Role == tally.Send || kind.Role == tally.Receive
	return tally.Code{Name: name, Redirects: redirects, Final: isInvalid && carriesMessages && !redirects}
}

func noteDeliveries(c *tally.Conn, call rawgrpc.Call) {
	request := fields(call.Request)
	queue, invisible := request.Nested(2), request.Nested(5)
	source := tally.Source{Group: FirstResource(request), Topic: FirstResource(queue)}
	hidden := time.Duration(invisible.Uint(1)) * time.Second
	if renews := request.Uint(6) != 0; renews {
		hidden = renewedInvisibility
	}
	for _, response := range call.Answers {
		if message := fields(response).Nested(2); message != nil {
			properties, body := message.Nested(3), message.Nested(4)
			c.Deliver(source, hashOf(properties.Nested(3)), body, hidden)
		}
	}
}

// acknowledgedBy returns the messages that a request acknowledges.
func acknowledgedBy(call rawgrpc.Call) (source tally.Source, ids []int64) {
	request := fields(call.Request)
	for _, entry := range request.Repeated(3) {
		ids = append(ids, hashOf(entry.Nested(1)))
	}
	return tally.Source{Group: FirstResource(request), Topic: request.Nested(2).Text(2)}, ids
}

func hashOf(id []byte) int64 {
	h := fnv.New64a()
	_, _ = h.Write(id)
	return int64(h.Sum64())
}
