package frames

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/requestlog"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
)

var roles = map[string]tally.Role{
	send: tally.Send, pullMessage: tally.Receive, "LITE_PULL_MESSAGE": tally.Receive, "POP_MESSAGE": tally.Receive,
	"UPDATE_CONSUMER_OFFSET": tally.Acknowledge, "ACK_MESSAGE": tally.Acknowledge, "BATCH_ACK_MESSAGE": tally.Acknowledge,
	"HEART_BEAT": tally.Heartbeat, "END_TRANSACTION": tally.Transaction,
	queryOffset: tally.Start, "GET_MAX_OFFSET": tally.Start, "GET_MIN_OFFSET": tally.Start,
	route: tally.Lookup, "GET_CONSUMER_LIST_BY_GROUP": tally.Lookup, "NOTIFY_CONSUMER_IDS_CHANGED": tally.Lookup,
	lockQueues: tally.Lookup, "QUERY_ASSIGNMENT": tally.Lookup, "CHECK_CLIENT_CONFIG": tally.Lookup, "NOTIFICATION": tally.Lookup,
}

// directing lists the requests that decide which queues a consumer may read.
var directing = []string{"GET_CONSUMER_LIST_BY_GROUP", lockQueues, "QUERY_ASSIGNMENT"}

const queryOffset = "QUERY_CONSUMER_OFFSET"

// sendBatch is the code of SEND_BATCH_MESSAGE.
const sendBatch = 320

// harmless lists the codes of ResponseCode.java that only mean that there is no message or offset yet: PULL_NOT_FOUND,
// PULL_RETRY_IMMEDIATELY, QUERY_NOT_FOUND and POLLING_TIMEOUT.
var harmless = []int{19, 20, 22, 210}

// Tally is the [tally.Decoder] of the remoting protocol. The requests that brokers send are only logged.
func Tally(c *tally.Conn) (up, down tally.Reader) {
	requests, responses := protocol()
	respond := func(frame []byte, _ framing.Frame) {
		if h, _, _ := readHeader(frame); h.Flag&isResponse != 0 { // The reader has accepted the header.
			c.Respond(tally.ID{Number: uint64(h.Opaque)}, frame)
		} else {
			notePush(c, commandOf(frame))
		}
	}
	return tally.Whole(requests, func(frame []byte, _ framing.Frame) { noteRequest(c, frame) }), tally.Whole(responses, respond)
}

func kindOf(name string) tally.Kind {
	return tally.Kind{Name: name, Role: roles[name], Dispatched: name == "POP_MESSAGE", Directs: slices.Contains(directing, name)}
}

// notePush records a request that a broker sends to a client.
func notePush(c *tally.Conn, h command) {
	if frameType, isKnown := types[h.Code]; isKnown {
		s := subjectOf(names[frameType], h.ExtFields)
		s.Options = requestlog.FromBroker
		c.Note(kindOf(names[frameType]), s, requestlog.Result{})
	}
}

func noteRequest(c *tally.Conn, frame []byte) {
	h := commandOf(frame)
	frameType, isKnown := types[h.Code]
	if !isKnown || h.Flag&isResponse != 0 {
		return
	}
	name := names[frameType]
	kind := kindOf(name)
	subject, at := describe(name, h.ExtFields)
	subjects := []requestlog.Subject{subject}
	locked := locksIn(name, frame)
	if len(locked.Queues) > 0 {
		subjects = locked.subjects()
	}
	confirm := func() {}
	if name == pullMessage || name == "UPDATE_CONSUMER_OFFSET" {
		confirm = noteProgress(c, name, h.ExtFields)
	}
	position, hasQueue := moveOf(h.ExtFields)
	if position.Group != "" && (kind.Role == tally.Receive || kind.Directs) { // A consumer without a queue only asks for one.
		c.Consume(position.Group)
	}
	if name == send { // A batch counts as one message.
		fields := h.ExtFields
		c.Send(cmp.Or(fields["topic"], fields["b"]), 1)
		if h.Code == sendBatch || cmp.Or(fields["batch"], fields["m"]) == "true" {
			c.SendUncounted()
		}
		confirm = func() { c.Confirm(1) }
	}
	if h.Flag&isOneWay != 0 {
		c.Tell(kind)
		for _, s := range subjects {
			c.Note(kind, s, requestlog.Result{Position: at})
		}
		if name != send {
			confirm()
		}
		return
	}
	q := c.Await(tally.ID{Number: uint64(h.Opaque)}, kind, func(q *tally.Request, response []byte) {
		fields := h.ExtFields
		h := commandOf(response)
		switch {
		case h.Code == 0:
			c.Succeed(kind)
			confirm()
			noteRetries(c, name, fields, response)
			if offset, err := strconv.ParseInt(h.ExtFields["offset"], 10, 64); err == nil && hasQueue && name == queryOffset {
				position.Kind = tally.Position
				position.Offset = offset
				c.Move(position)
			}
		case slices.Contains(harmless, h.Code), name == route: // Clients also look up topics that need not exist.
			c.Succeed(kind)
		default:
			c.Fail(kind, codeOf(h.Code))
		}
		results := slices.Repeat([]requestlog.Result{resultOf(kind, h)}, len(subjects))
		if name == lockQueues && h.Code == 0 {
			locked.markRejected(response, results)
		}
		q.End(results...)
	})
	for _, s := range subjects {
		q.About(s, at)
	}
}

// moveOf returns the group and the queue of a request, and reports whether it names them. A binary header has no fields.
func moveOf(fields map[string]string) (m tally.Move, hasQueue bool) {
	queue, err := strconv.Atoi(fields["queueId"])
	m = tally.Move{Group: fields["consumerGroup"], Topic: fields["topic"], Broker: fields["bname"], Partition: queue}
	return m, err == nil && queue >= 0 && m.Topic != ""
}

// noteProgress returns a function that records a pull or a commit once it has succeeded. The client chooses the offsets
// that it pulls, so individual messages are not tracked.
func noteProgress(c *tally.Conn, request string, fields map[string]string) (confirm func()) {
	const commitFlag = 1 // PullSysFlag.java
	commit, hasQueue := moveOf(fields)
	offset, err := strconv.ParseInt(fields["commitOffset"], 10, 64)
	flags, _ := strconv.Atoi(fields["sysFlag"]) // Only a pull has flags.
	isPull := request == pullMessage
	commits := err == nil && (!isPull || flags&commitFlag != 0)
	var steps []func()
	if commits && hasQueue {
		commit.Offset = offset
		commit.IsTentative = isPull
		steps = append(steps, c.Move(commit))
	}
	switch {
	case commit.Topic == "":
	case isPull:
		steps = append(steps, func() { c.DeliverBatch(commit.Source) })
	case commits:
		master := cmp.Or(commit.Broker, c.Node()) // rocketmq-client-go v2.1.0 and v2.1.1 do not name the broker.
		steps = append(steps, c.Commit(commit.Source, master+"/"+fields["queueId"], offset))
		if strings.HasPrefix(commit.Topic, retryPrefix) {
			steps = append(steps, func() { c.CommitRetries(commit) })
		}
	}
	return func() {
		for _, step := range steps {
			step()
		}
	}
}

// otherErrors has the codes of ResponseCode.java that clients get, and that no fault injects.
var otherErrors = map[int]tally.Code{
	3: {Name: "REQUEST_CODE_NOT_SUPPORTED"}, 13: {Name: "MESSAGE_ILLEGAL", Final: true}, 15: {Name: "VERSION_NOT_SUPPORTED", Final: true},
	21: {Name: "PULL_OFFSET_MOVED", Redirects: true}, 23: {Name: "SUBSCRIPTION_PARSE_FAILED", Final: true},
	26: {Name: "SUBSCRIPTION_GROUP_NOT_EXIST", Final: true}, 27: {Name: "FILTER_DATA_NOT_EXIST"}, 28: {Name: "FILTER_DATA_NOT_LATEST"},
	29: {Name: "INVALID_PARAMETER", Final: true}, 206: {Name: "CONSUMER_NOT_ONLINE"}, 208: {Name: "NO_MESSAGE"},
	209: {Name: "POLLING_FULL"}, 215: {Name: "FLOW_CONTROL"}, 501: {Name: "NOT_LEADER_FOR_QUEUE"},
	604: {Name: "ILLEGAL_OPERATION"}, 1500: {Name: "GO_AWAY"},
}

func codeOf(number int) tally.Code {
	if i := slices.IndexFunc(errorCodes, func(c errorCode) bool { return c.number == number }); i >= 0 {
		return tally.Code{Name: errorCodes[i].name}
	}
	return cmp.Or(otherErrors[number], tally.Code{Name: fmt.Sprint("error ", number)})
}
