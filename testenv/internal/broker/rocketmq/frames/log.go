package frames

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/requestlog"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// subjectOf returns what a request is about. A binary header has no fields, so its subject is only the request's name.
func subjectOf(name string, fields map[string]string) requestlog.Subject {
	s := requestlog.Subject{Topic: fields["topic"], Partition: fields["queueId"]}
	if name == send { // The short form of a send names its fields with letters.
		s.Topic, s.Partition = cmp.Or(s.Topic, fields["b"]), cmp.Or(s.Partition, fields["e"])
		return s
	}
	s.Group = cmp.Or(fields["consumerGroup"], fields["group"])
	isSQL := cmp.Or(fields["expressionType"], fields["expType"]) == "SQL92"
	s.Options = DescribeFilter(cmp.Or(fields["subscription"], fields["exp"]), isSQL)
	if resolution, has := fields["commitOrRollback"]; has {
		s.Options = DescribeResolution(resolution == "8", resolution == "12", fields["fromTransactionCheck"] == "true")
	}
	return s
}

// tagFilter matches tags that are joined with "||".
var tagFilter = regexp.MustCompile(`^\s*[^\s|'"=<>()]+\s*(\|\|\s*[^\s|'"=<>()]+\s*)*$`)

// DescribeFilter returns a consumer's filter for the log of requests, or "" if it selects all messages. Only tags are
// shown, because an SQL filter has the names and values of properties.
func DescribeFilter(expression string, isSQL bool) string {
	switch {
	case expression == "" || expression == "*":
		return ""
	case isSQL:
		return "an SQL filter"
	case tagFilter.MatchString(expression):
		return "filter " + expression
	}
	return "a filter"
}

// DescribeResolution returns how a request ends a transaction, for the log of requests.
func DescribeResolution(commits, rollsBack, isAfterCheck bool) string {
	resolution := cmp.Or(seq.When(commits, "commit"), seq.When(rollsBack, "rollback"), "no resolution")
	return seq.Join(", ", resolution, seq.When(isAfterCheck, "after the broker's check"))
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
	if name == sendBack { // Its offset refers to the broker's commit log, not to a queue.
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
