package frames

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/brokerfault/brokerfault/testenv/internal/network/requestlog"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

var classes = map[string]requestlog.Class{
	send: requestlog.Sends, pullMessage: requestlog.Receives, "LITE_PULL_MESSAGE": requestlog.Receives, "POP_MESSAGE": requestlog.Receives,
	"UPDATE_CONSUMER_OFFSET": requestlog.Progress, "ACK_MESSAGE": requestlog.Progress, "BATCH_ACK_MESSAGE": requestlog.Progress,
	"END_TRANSACTION": requestlog.Progress, "HEART_BEAT": requestlog.Heartbeat, "QUERY_CONSUMER_OFFSET": requestlog.Starts,
	"GET_MAX_OFFSET": requestlog.Starts, "GET_MIN_OFFSET": requestlog.Starts, "NOTIFY_CONSUMER_IDS_CHANGED": requestlog.Routine,
	route: requestlog.Routine, "GET_CONSUMER_LIST_BY_GROUP": requestlog.Routine, "LOCK_BATCH_MQ": requestlog.Routine,
	"QUERY_ASSIGNMENT": requestlog.Routine, "CHECK_CLIENT_CONFIG": requestlog.Routine, "NOTIFICATION": requestlog.Routine,
}

// subjectOf returns what a request is about. A binary header has no fields, so its subject is only the request's name.
func subjectOf(name string, fields map[string]string) requestlog.Subject {
	s := requestlog.Subject{Request: name, Class: classes[name], Topic: fields["topic"], Partition: fields["queueId"]}
	if name == send { // The short form of a send names its fields with letters.
		s.Topic, s.Partition = cmp.Or(s.Topic, fields["b"]), cmp.Or(s.Partition, fields["e"])
		return s
	}
	s.Group = cmp.Or(fields["consumerGroup"], fields["group"])
	if filter := cmp.Or(fields["subscription"], fields["exp"]); filter != "" && filter != "*" {
		s.Options = "filter " + filter
	}
	return s
}

func offsetIn(fields map[string]string, names ...string) requestlog.Position {
	for _, name := range names {
		if offset, err := strconv.ParseInt(fields[name], 10, 64); err == nil {
			return requestlog.Offset(offset)
		}
	}
	return requestlog.Position{}
}

// logRequest logs a client's request, and returns the function that logs its response.
func logRequest(c *tally.Conn, name string, h command) (logResponse func(command)) {
	if c.Log() == nil {
		return func(command) {}
	}
	fields := h.ExtFields
	s, at := subjectOf(name, fields), offsetIn(fields, "queueOffset", "commitOffset", "offset")
	if name == "CONSUMER_SEND_MSG_BACK" { // Its offset is one of the broker's commit log.
		s.Topic, at = fields["originTopic"], requestlog.Position{}
	}
	if h.Flag&isOneWay != 0 {
		c.Log().Tell(s, requestlog.Result{Position: at})
		return func(command) {}
	}
	pending := c.Log().Ask(s, at)
	return func(response command) { pending.End(resultOf(s, response)) }
}

func resultOf(s requestlog.Subject, response command) (r requestlog.Result) {
	const queryNotFound = 22
	fields := response.ExtFields
	switch {
	case response.Code == queryNotFound:
		r.Values = "not found"
	case response.Code != 0 && !slices.Contains(harmless, response.Code):
		r.Error = codeOf(response.Code).Name
	case s.Class == requestlog.Receives:
		r.HasMessages = response.Code == 0
		if fields["maxOffset"] != "" {
			r.Values = seq.Join(" ", "the queue's offsets", fields["minOffset"], "to", fields["maxOffset"])
		}
	default:
		r.Position = offsetIn(fields, "queueOffset", "offset")
	}
	return r
}

// logPush logs a request that a broker sends to a client.
func logPush(c *tally.Conn, h command) {
	if frameType, isKnown := types[h.Code]; isKnown {
		s := subjectOf(names[frameType], h.ExtFields)
		s.Options = requestlog.FromBroker
		c.Log().Tell(s, requestlog.Result{})
	}
}
