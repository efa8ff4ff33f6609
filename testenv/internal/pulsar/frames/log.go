package frames

import (
	"cmp"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/requestlog"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar/wire"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// logged has the commands that the log shows, apart from those that are only responses.
var logged = map[string]requestlog.Class{
	"CONNECT": requestlog.Routine, "LOOKUP": requestlog.Routine, "PARTITIONED_METADATA": requestlog.Routine,
	"SUBSCRIBE": requestlog.Starts, "PRODUCER": requestlog.Starts, "ACTIVE_CONSUMER_CHANGE": requestlog.Starts,
	"SEND": requestlog.Sends, "MESSAGE": requestlog.Receives,
	"FLOW": requestlog.Progress, "ACK": requestlog.Progress, "GET_LAST_MESSAGE_ID": requestlog.Progress,
	"NEW_TXN": requestlog.Progress, "ADD_PARTITION_TO_TXN": requestlog.Starts, "ADD_SUBSCRIPTION_TO_TXN": requestlog.Starts,
	"END_TXN": requestlog.Progress, "REDELIVER_UNACKNOWLEDGED_MESSAGES": requestlog.Notable,
	"SEEK": requestlog.Notable, "UNSUBSCRIBE": requestlog.Notable, "CLOSE_PRODUCER": requestlog.Notable,
	"CLOSE_CONSUMER": requestlog.Notable, "REACHED_END_OF_TOPIC": requestlog.Notable,
	"GET_SCHEMA": requestlog.Routine, "GET_OR_CREATE_SCHEMA": requestlog.Routine, "GET_TOPICS_OF_NAMESPACE": requestlog.Routine,
}

// These tables extend requestIDs and responses by the commands that the tally does not count.
var (
	lookupIDs       = map[string]wire.Field{"GET_SCHEMA": 1, "GET_OR_CREATE_SCHEMA": 1, "GET_TOPICS_OF_NAMESPACE": 1}
	lookupResponses = map[string]responseFields{
		"GET_SCHEMA_RESPONSE": {1, 2, 3}, "GET_OR_CREATE_SCHEMA_RESPONSE": {1, 2, 3}, "GET_TOPICS_OF_NAMESPACE_RESPONSE": {id: 1},
	}
)

// logger writes the commands of one connection to the log of requests.
type logger struct {
	conn *tally.Conn
	// consumers and producers map IDs to their subscriptions and topics.
	consumers, producers map[uint64]requestlog.Subject
	handshake            *requestlog.Pending
	requests             map[uint64]*requestlog.Pending
	sends                map[[2]uint64]*requestlog.Pending
}

func newLogger(conn *tally.Conn) *logger {
	return &logger{
		conn: conn, consumers: map[uint64]requestlog.Subject{}, producers: map[uint64]requestlog.Subject{},
		requests: map[uint64]*requestlog.Pending{}, sends: map[[2]uint64]*requestlog.Pending{},
	}
}

// subjectOfTopic splits a topic's name from its partition, and omits the default namespace.
func subjectOfTopic(name string) (s requestlog.Subject) {
	const infix = "-partition-"
	s.Topic = strings.TrimPrefix(wire.FullName(name), wire.FullName(""))
	if i := strings.LastIndex(s.Topic, infix); i >= 0 {
		if _, err := strconv.ParseUint(s.Topic[i+len(infix):], 10, 31); err == nil {
			s.Topic, s.Partition = s.Topic[:i], s.Topic[i+len(infix):]
		}
	}
	return s
}

func entryOf(id wire.Fields) requestlog.Position {
	if len(id) == 0 {
		return requestlog.Position{}
	}
	return requestlog.Entry(int64(id.Uint(wire.IDLedger)), int64(id.Uint(wire.IDEntry)))
}

// highestOf returns the highest of a command's message IDs, which need not be in order.
func highestOf(command wire.Command, ids wire.Field) (highest requestlog.Position) {
	for _, id := range command.Repeated(ids) {
		highest = highest.Max(entryOf(id))
	}
	return highest
}

// nameOf returns the name of an enumeration's value.
func nameOf(value uint64, names ...string) string {
	if value < uint64(len(names)) {
		return names[value]
	}
	return "unknown"
}

// describe returns what a client's command is about.
func (l *logger) describe(name string, command wire.Command) (s requestlog.Subject, at requestlog.Position, values string) {
	const seekID, seekTime, redeliverIDs, schemaTopic, transactionAction = 3, 4, 2, 2, 4
	switch name {
	case "SEND", "CLOSE_PRODUCER":
		s = l.producers[command.Uint(wire.Handle)]
	case "ACK":
		s = l.consumers[command.Uint(wire.Handle)]
		s.Options, at = describeAcknowledgement(command)
	case "FLOW":
		s, values = l.consumers[command.Uint(wire.Handle)], "permits "+strconv.FormatUint(command.Uint(wire.FlowPermits), 10)
	case "UNSUBSCRIBE", "CLOSE_CONSUMER", "GET_LAST_MESSAGE_ID":
		s = l.consumers[command.Uint(wire.Handle)]
	case "SEEK":
		if s, at = l.consumers[command.Uint(wire.Handle)], entryOf(command.Nested(seekID)); command.HasUint(seekTime) {
			s.Options = "to " + time.UnixMilli(int64(command.Uint(seekTime))).UTC().Format("2006-01-02 15:04")
		}
	case "REDELIVER_UNACKNOWLEDGED_MESSAGES":
		s, at = l.consumers[command.Uint(wire.Handle)], highestOf(command, redeliverIDs)
		s.Options = seq.When(command.Nested(redeliverIDs) == nil, "all")
	case "SUBSCRIBE":
		s, at = l.subscribe(command), entryOf(command.Nested(wire.SubscribeStart))
	case "PRODUCER":
		s = subjectOfTopic(command.Text(wire.Topic))
		remember(l.producers, command.Uint(wire.ProducerID), s)
		s.Options = nameOf(command.Uint(wire.ProducerAccessMode), "", "Exclusive", "WaitForExclusive", "ExclusiveWithFencing")
	case "LOOKUP", "PARTITIONED_METADATA":
		s = subjectOfTopic(command.Text(wire.Topic))
	case "GET_SCHEMA", "GET_OR_CREATE_SCHEMA":
		s = subjectOfTopic(command.Text(schemaTopic))
	case "END_TXN":
		s.Options = nameOf(command.Uint(transactionAction), "commit", "abort")
	}
	return s, at, values
}

// remember adds an entry to a map, whose size a peer must not decide.
func remember[K comparable, V any](m map[K]V, key K, value V) {
	if len(m) >= framing.MaxInFlight {
		clear(m)
	}
	m[key] = value
}

func (l *logger) subscribe(command wire.Command) requestlog.Subject {
	const readsCompacted, initialPosition = 11, 13
	s := subjectOfTopic(command.Text(wire.Topic))
	isReader := command.HasUint(wire.SubscribeDurable) && command.Uint(wire.SubscribeDurable) == 0
	s.Group = seq.When(!isReader, command.Text(wire.SubscribeName)) // A reader's name is usually random.
	remember(l.consumers, command.Uint(wire.SubscribeConsumer), s)
	start := "initial position " + nameOf(command.Uint(initialPosition), "Latest", "Earliest")
	s.Options = seq.Join(", ", nameOf(command.Uint(wire.SubscribeType), "Exclusive", "Shared", "Failover", "Key_Shared"),
		seq.When(isReader, "not durable"), seq.When(command.Nested(wire.SubscribeStart) == nil, start),
		seq.When(command.Uint(readsCompacted) != 0, "compacted"))
	return s
}

// describeAcknowledgement returns the options of an ACK, and the highest of its messages.
func describeAcknowledgement(command wire.Command) (options string, highest requestlog.Position) {
	const ackType, messageIDs, validationError, transaction = 2, 3, 4, 6
	if cumulative := command.Uint(ackType) == 1; cumulative || command.HasUint(transaction) || command.HasUint(validationError) {
		options = seq.Join(", ", seq.When(cumulative, "cumulative"), seq.When(command.HasUint(transaction), "in a transaction"),
			seq.When(command.HasUint(validationError), "discards an invalid message"))
	}
	return options, highestOf(command, messageIDs)
}

func (l *logger) logRequest(name string, command wire.Command) {
	class, isLogged := logged[name]
	if !isLogged {
		return
	}
	log := l.conn.Log()
	s, at, values := l.describe(name, command)
	s.Request, s.Class = name, class
	if name == "SEND" {
		remember(l.sends, sendOf(command), log.Ask(s, at))
		return
	}
	switch id := cmp.Or(requestIDs[name], lookupIDs[name]); {
	case name == "CONNECT":
		l.handshake = log.Ask(s, at)
	case id != 0 && command.HasUint(id):
		remember(l.requests, command.Uint(id), log.Ask(s, at))
	default:
		log.Tell(s, requestlog.Result{Position: at, Values: values})
	}
}

func (l *logger) logResponse(name string, command wire.Command) {
	const receiptID, redeliveries, isActive = 3, 3, 2
	var r requestlog.Result
	switch name {
	case "MESSAGE":
		r.Position, r.HasRedelivery = entryOf(command.Nested(wire.MessageID)), command.Uint(redeliveries) > 0
		l.logPush(name, l.consumers[command.Uint(wire.Handle)], r)
	case "SEND_RECEIPT", "SEND_ERROR":
		switch id := command.Nested(receiptID); {
		case name == "SEND_ERROR":
			r.Error = codeOf(command.Uint(wire.SendErrorCode), "").Name
		case id.Uint(wire.IDEntry) == math.MaxUint64:
			r.Error = "the receipt of a duplicate"
		default:
			r.Position = entryOf(id)
		}
		l.sends[sendOf(command)].End(r)
		delete(l.sends, sendOf(command))
	case "ACTIVE_CONSUMER_CHANGE":
		r.Values = nameOf(command.Uint(isActive), "inactive", "active")
		fallthrough
	case "CLOSE_CONSUMER", "REACHED_END_OF_TOPIC":
		l.logPush(name, l.consumers[command.Uint(wire.Handle)], r)
	case "CLOSE_PRODUCER":
		l.logPush(name, l.producers[command.Uint(wire.Handle)], r)
	case "CONNECTED":
		l.handshake.End(r)
		l.handshake = nil
	default:
		l.logResult(name, command)
	}
}

func (l *logger) logPush(name string, s requestlog.Subject, r requestlog.Result) {
	s.Request, s.Class, s.Options = name, logged[name], requestlog.FromBroker
	l.conn.Log().Tell(s, r)
}

// logResult logs a response with a request ID.
func (l *logger) logResult(name string, command wire.Command) {
	const producerReady = 6
	fields := cmp.Or(responses[name], lookupResponses[name])
	if fields.id == 0 {
		return
	}
	var r requestlog.Result
	switch {
	case command.HasUint(fields.code):
		r.Error = codeOf(command.Uint(fields.code), "").Name
	case name == "GET_LAST_MESSAGE_ID_RESPONSE":
		r.Position = entryOf(command.Nested(wire.LastIDResponseID))
	case name == "PRODUCER_SUCCESS" && command.HasUint(producerReady) && command.Uint(producerReady) == 0:
		return // The broker responds again once the producer is ready.
	}
	id := command.Uint(fields.id)
	switch pending := l.requests[id]; {
	case pending != nil:
		pending.End(r)
		delete(l.requests, id)
	case name == "ERROR" && l.handshake != nil:
		l.handshake.End(r)
	case name == "ERROR":
		l.conn.Log().Tell(requestlog.Subject{Request: name, Options: requestlog.FromBroker}, r)
	}
}
