package frames

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/brokerfault/brokerfault/testenv/internal/network/requestlog"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// subjectOf returns what a request is about. A binary header has no fields, so its subject is only the request's name.
func subjectOf(name string, fields map[string]string) requestlog.Subject {
	s := requestlog.Subject{Topic: fields["topic"], Partition: fields["queueId"]}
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

// describe returns what a client's request is about, and the position that it names.
func describe(name string, fields map[string]string) (requestlog.Subject, requestlog.Position) {
	s := subjectOf(name, fields)
	if name == "CONSUMER_SEND_MSG_BACK" { // Its offset is one of the broker's commit log.
		s.Topic = fields["originTopic"]
		return s, requestlog.Position{}
	}
	return s, offsetIn(fields, "queueOffset", "commitOffset", "offset")
}

func resultOf(kind tally.Kind, response command) (r requestlog.Result) {
	const queryNotFound = 22
	fields := response.ExtFields
	switch {
	case response.Code == queryNotFound:
		r.Values = "not found"
	case response.Code != 0 && !slices.Contains(harmless, response.Code):
		r.Error = codeOf(response.Code).Name
	case kind.Role == tally.Receive:
		r.HasMessages = response.Code == 0
		if fields["maxOffset"] != "" {
			r.Values = seq.Join(" ", "the queue's offsets", fields["minOffset"], "to", fields["maxOffset"])
		}
	default:
		r.Position = offsetIn(fields, "queueOffset", "offset")
	}
	return r
}
