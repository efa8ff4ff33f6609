package rocketmq

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/network/rawgrpc"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
)

var roles = map[string]tally.Role{
	SendMessage: tally.Send, ReceiveMessage: tally.Receive, AckMessage: tally.Acknowledge,
	"Heartbeat": tally.Heartbeat, "EndTransaction": tally.Transaction,
}

const (
	messageNotFound = 40401
	// renewedInvisibility is how long a message stays hidden once the proxy has stopped renewing that time.
	renewedInvisibility = time.Minute
)

// Tally is the [tally.Decoder] of the calls to a gRPC proxy.
func Tally(c *tally.Conn) (up, down tally.Reader) {
	return rawgrpc.Decode(c, Telemetry, func(method string) tally.Kind { return tally.Kind{Name: method, Role: roles[method]} },
		func(kind tally.Kind, call rawgrpc.Call) { noteCall(c, kind, call) })
}

// LinkTLS returns the configurations with which a link terminates the TLS of a proxy's clients. It presents the
// proxy's own certificate.
func LinkTLS() (asProxy, asClient *tls.Config) {
	asProxy = &tls.Config{Certificates: []tls.Certificate{Certificate()}, NextProtos: []string{"h2"}}
	asClient = ClientTLS()
	asClient.ServerName, asClient.NextProtos = "localhost", asProxy.NextProtos
	return asProxy, asClient
}

// noteCall reads a call that has ended. Its own status is in one of the responses, if it has any.
func noteCall(c *tally.Conn, kind tally.Kind, call rawgrpc.Call) {
	var code uint64
	for _, response := range call.Answers {
		code = cmp.Or(code, fields(response).Nested(1).Uint(1))
	}
	switch code {
	case 0:
	case popOK, messageNotFound:
		c.Succeed(kind)
	default:
		c.Fail(kind, codeOf(code))
	}
	switch kind.Role {
	case tally.Receive:
		noteDeliveries(c, call)
	case tally.Acknowledge:
		noteAcknowledgements(c, call, code == popOK)
	}
}

func codeOf(code uint64) tally.Code {
	if i := slices.IndexFunc(callErrors, func(e callError) bool { return e.code == code }); i >= 0 {
		// A proxy that has restarted asks the client to send its settings again.
		return tally.Code{Name: callErrors[i].name, Redirects: callErrors[i].name == "UNRECOGNIZED_CLIENT_TYPE"}
	}
	if code == unauthorized {
		return tally.Code{Name: "UNAUTHORIZED", Redirects: true}
	}
	return tally.Code{Name: fmt.Sprint("error ", code)}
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

func noteAcknowledgements(c *tally.Conn, call rawgrpc.Call, succeeded bool) {
	request := fields(call.Request)
	source := tally.Source{Group: FirstResource(request), Topic: request.Nested(2).Text(2)}
	for _, entry := range request.Repeated(3) {
		id := entry.Nested(1)
		if succeeded { // A call with several results has another status.
			c.Acknowledge(source, hashOf(id), hashOf(id))
		} else {
			c.FailToAcknowledge(source, hashOf(id))
		}
	}
}

func hashOf(id []byte) int64 {
	h := fnv.New64a()
	_, _ = h.Write(id)
	return int64(h.Sum64())
}
