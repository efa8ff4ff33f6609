package rocketmq

import (
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/rawgrpc"
)

// Methods of the proxy that need special handling.
const (
	SendMessage    = "SendMessage"
	ReceiveMessage = "ReceiveMessage"
	AckMessage     = "AckMessage"
	// forwardMessage moves a message that has used up its retries to the dead letters.
	forwardMessage = "ForwardMessageToDeadLetterQueue"
	// Telemetry is the only method in which the client sends a stream.
	Telemetry = "Telemetry"
)

var (
	brokerMethods = []string{SendMessage, ReceiveMessage, AckMessage, "ChangeInvisibleDuration", forwardMessage}
	routeMethods  = []string{"QueryRoute", "QueryAssignment"}
	// Methods are those of the proxy's MessagingService that faults can select.
	Methods = slices.Concat(brokerMethods, routeMethods, []string{"EndTransaction", "Heartbeat", "NotifyClientTermination", Telemetry})
)

// callError is a transient error of the proxy.
type callError struct {
	name string
	// code is a Code of apache/rocketmq-apis, or a gRPC status if it is below popOK.
	code uint64
	// before lists the methods that can return the error without being applied. after lists those that may have been
	// applied.
	before, after []string
}

// callErrors lists the transient errors, following RocketMQ's package proxy.grpc.v2.
var callErrors = []callError{
	{"INVALID_RECEIPT_HANDLE", 40013, []string{AckMessage, "ChangeInvisibleDuration"}, nil},
	{"UNRECOGNIZED_CLIENT_TYPE", 40015, []string{"Heartbeat"}, nil},
	{"FORBIDDEN", 40300, []string{SendMessage, ReceiveMessage, "QueryAssignment"}, nil},
	{"MESSAGE_NOT_FOUND", 40401, []string{ReceiveMessage}, nil},
	{"TOPIC_NOT_FOUND", 40402, append([]string{SendMessage, ReceiveMessage}, routeMethods...), nil},
	{"TOO_MANY_REQUESTS", 42900, Methods, nil},
	{"INTERNAL_SERVER_ERROR", 50001, slices.Concat(brokerMethods, routeMethods, []string{"EndTransaction"}), brokerMethods},
	{"HA_NOT_AVAILABLE", 50002, nil, []string{SendMessage}},
	{"PROXY_TIMEOUT", 50400, brokerMethods, brokerMethods},
	{"MASTER_PERSISTENCE_TIMEOUT", 50401, nil, []string{SendMessage}},
	{"SLAVE_PERSISTENCE_TIMEOUT", 50402, nil, []string{SendMessage}},
	{"DEADLINE_EXCEEDED", uint64(codes.DeadlineExceeded), brokerMethods, brokerMethods},
	{"UNAVAILABLE", uint64(codes.Unavailable), Methods, brokerMethods},
}

// CallErrors returns the names of the errors that a method can get, before or after it was applied.
func CallErrors(method string, applied bool) (valid []string) {
	for _, e := range callErrors {
		methods := e.before
		if applied {
			methods = e.after
		}
		if slices.Contains(methods, method) {
			valid = append(valid, e.name)
		}
	}
	return valid
}

// FailCall returns a response that fails a call with one of [CallErrors]. If that is a gRPC status, it returns an error
// instead.
func FailCall(c rawgrpc.Call, name string) ([]byte, error) {
	e := callErrors[slices.IndexFunc(callErrors, func(e callError) bool { return e.name == name })]
	message := name + " (injected)"
	if e.code < popOK {
		return nil, status.Error(codes.Code(e.code), message)
	}
	failure := fields{}.WithUint(1, e.code).WithText(2, message)
	response := fields{}.WithBytes(1, failure)
	switch {
	case c.Method == SendMessage && e.before == nil: // the status of a stored message
		response = response.WithBytes(2, fields{}.WithBytes(1, failure))
	case c.Method == AckMessage && name != "TOO_MANY_REQUESTS": // flow control rejects the call as a whole
		for _, entry := range fields(c.Request).Repeated(3) {
			id, handle := entry.Nested(1), entry.Nested(2)
			response = response.WithBytes(2, fields{}.WithBytes(1, id).WithBytes(2, handle).WithBytes(3, failure))
		}
	}
	return response, nil
}

// Succeeded reports whether the proxy's response is OK. An empty poll is not OK.
func Succeeded(c rawgrpc.Call) bool {
	return c.Err == nil && len(c.Answers) > 0 && popStatus(c.Answers[0]) == nil
}

// Acknowledged returns the IDs of the messages that a forwarded AckMessage may have acknowledged: all,
// unless the proxy has rejected the request.
func Acknowledged(c rawgrpc.Call) (ids []string) {
	// The codes follow those of HTTP, so a code of the form 4xxxx rejects the request.
	if len(c.Answers) > 0 && fields(c.Answers[0]).Nested(1).Uint(1)/10000 == 4 {
		return nil
	}
	for _, entry := range fields(c.Request).Repeated(3) {
		ids = append(ids, entry.Text(1))
	}
	return ids
}

// WithoutRenewal rewrites a ReceiveMessage request that asks for automatic renewal, so that it has a fixed invisible
// time.
func WithoutRenewal(request fields, invisible time.Duration) []byte {
	if renew := request.Uint(6); renew == 0 {
		return request
	}
	// Appending the fields overrides them, because protobuf uses the last value of a field.
	return slices.Clone(request).WithBytes(5, popDuration(invisible)).WithUint(6, 0)
}

// FirstResource returns the name of the topic or group that a request begins with.
func FirstResource(request fields) string { return request.Nested(1).Text(2) }
