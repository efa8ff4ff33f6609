package frames

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
)

var roles = map[string]tally.Role{
	send: tally.Send, pullMessage: tally.Receive, "LITE_PULL_MESSAGE": tally.Receive, "POP_MESSAGE": tally.Receive,
	"UPDATE_CONSUMER_OFFSET": tally.Acknowledge, "ACK_MESSAGE": tally.Acknowledge, "BATCH_ACK_MESSAGE": tally.Acknowledge,
	"HEART_BEAT": tally.Heartbeat, "END_TRANSACTION": tally.Transaction,
}

// harmless has the codes of ResponseCode.java that mean no more than that there is no message or no offset yet:
// PULL_NOT_FOUND, PULL_RETRY_IMMEDIATELY, QUERY_NOT_FOUND and POLLING_TIMEOUT.
var harmless = []int{19, 20, 22, 210}

// Tally is the [tally.Decoder] of the remoting protocol. It leaves out the requests that brokers send.
func Tally(c *tally.Conn) (up, down tally.Reader) {
	requests, responses := protocol()
	respond := func(frame []byte, _ framing.Frame) {
		if h, _, _ := readHeader(frame); h.Flag&isResponse != 0 { // The reader has accepted the header.
			c.Respond(uint64(h.Opaque), frame)
		}
	}
	return tally.Whole(requests, func(frame []byte, _ framing.Frame) { noteRequest(c, frame) }), tally.Whole(responses, respond)
}

func noteRequest(c *tally.Conn, frame []byte) {
	h, _, _ := readHeader(frame)
	frameType, isKnown := types[h.Code]
	if !isKnown || h.Flag&isResponse != 0 {
		return
	}
	name := names[frameType]
	kind := tally.Kind{Name: name, Role: roles[name]}
	confirm := func() {}
	if name == pullMessage || name == "UPDATE_CONSUMER_OFFSET" {
		confirm = noteProgress(c, name, Fields(frame))
	}
	if h.Flag&isOneWay != 0 {
		c.Tell(kind)
		confirm()
		return
	}
	c.Await(uint64(h.Opaque), kind, func(response []byte) {
		switch h, _, _ := readHeader(response); {
		case h.Code == 0:
			c.Succeed(kind)
			confirm()
		case slices.Contains(harmless, h.Code), name == route: // Clients also look up topics that need not exist.
			c.Succeed(kind)
		default:
			c.Fail(kind, codeOf(h.Code))
		}
	})
}

// noteProgress returns the function for a successful pull or commit. The client chooses the offsets that it pulls, so
// single messages are not followed. A binary header has no fields.
func noteProgress(c *tally.Conn, request string, fields map[string]string) (confirm func()) {
	source := tally.Source{Group: fields["consumerGroup"], Topic: fields["topic"]}
	offset, err := strconv.ParseInt(fields["commitOffset"], 10, 64)
	switch {
	case source.Topic != "" && request == pullMessage:
		return func() { c.DeliverBatch(source) }
	case source.Topic != "" && err == nil:
		return c.Commit(source, fields["queueId"], offset)
	}
	return func() {}
}

func codeOf(number int) tally.Code {
	const offsetMoved = 21
	if i := slices.IndexFunc(errorCodes, func(c errorCode) bool { return c.number == number }); i >= 0 {
		return tally.Code{Name: errorCodes[i].name}
	}
	return tally.Code{Name: fmt.Sprint("error ", number), Redirects: number == offsetMoved}
}
