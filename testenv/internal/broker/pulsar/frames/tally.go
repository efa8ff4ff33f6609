package frames

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/wire"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/requestlog"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
)

// requestIDs maps each command to the field of the request ID that its response repeats.
var requestIDs = map[string]wire.Field{
	"SUBSCRIBE": 5, "PRODUCER": 3, "PARTITIONED_METADATA": 2, "LOOKUP": 2, "SEEK": 2, "UNSUBSCRIBE": 2, "GET_LAST_MESSAGE_ID": 2,
	"CLOSE_PRODUCER": 2, "CLOSE_CONSUMER": 2, "ACK": 8,
	"NEW_TXN": 1, "ADD_PARTITION_TO_TXN": 1, "ADD_SUBSCRIPTION_TO_TXN": 1, "END_TXN": 1,
	"GET_SCHEMA": 1, "GET_OR_CREATE_SCHEMA": 1, "GET_TOPICS_OF_NAMESPACE": 1,
}

// responseFields holds the field numbers of a type of response. code is unset for a type without an error.
type responseFields struct{ id, code, text wire.Field }

var responses = map[string]responseFields{
	"SUCCESS": {id: 1}, "PRODUCER_SUCCESS": {id: 1}, "GET_LAST_MESSAGE_ID_RESPONSE": {id: 2}, "ERROR": {1, 2, 3},
	"PARTITIONED_METADATA_RESPONSE": {2, 4, 5}, "LOOKUP_RESPONSE": {4, 6, 7}, "ACK_RESPONSE": {6, 4, 5},
	"NEW_TXN_RESPONSE": {1, 4, 5}, "ADD_PARTITION_TO_TXN_RESPONSE": {1, 4, 5}, "ADD_SUBSCRIPTION_TO_TXN_RESPONSE": {1, 4, 5},
	"END_TXN_RESPONSE": {1, 4, 5}, "GET_SCHEMA_RESPONSE": {1, 2, 3}, "GET_OR_CREATE_SCHEMA_RESPONSE": {1, 2, 3},
	"GET_TOPICS_OF_NAMESPACE_RESPONSE": {id: 1},
}

// roles has the commands that are recorded, apart from those that are only responses.
var roles = map[string]tally.Role{
	"SEND": tally.Send, "MESSAGE": tally.Receive, "ACK": tally.Acknowledge, "END_TXN": tally.Transaction,
	"FLOW": tally.Step, "GET_LAST_MESSAGE_ID": tally.Step, "NEW_TXN": tally.Step,
	"SUBSCRIBE": tally.Start, "PRODUCER": tally.Start, "ACTIVE_CONSUMER_CHANGE": tally.Start,
	"ADD_PARTITION_TO_TXN": tally.Start, "ADD_SUBSCRIPTION_TO_TXN": tally.Start,
	"CONNECT": tally.Lookup, "LOOKUP": tally.Lookup, "PARTITIONED_METADATA": tally.Lookup,
	"GET_SCHEMA": tally.Lookup, "GET_OR_CREATE_SCHEMA": tally.Lookup, "GET_TOPICS_OF_NAMESPACE": tally.Lookup,
	"SEEK": tally.Other, "UNSUBSCRIBE": tally.Other, "CLOSE_PRODUCER": tally.Other, "CLOSE_CONSUMER": tally.Other,
	"REDELIVER_UNACKNOWLEDGED_MESSAGES": tally.Other, "REACHED_END_OF_TOPIC": tally.Other,
}

// uncounted lists the lookups that no rule reads.
var uncounted = []string{"GET_SCHEMA", "GET_OR_CREATE_SCHEMA", "GET_TOPICS_OF_NAMESPACE"}

func kindOf(command string) tally.Kind {
	return tally.Kind{
		Name: command, Role: roles[command], OneWay: command == "FLOW", Directs: command == "LOOKUP",
		MayBeIgnored: command == "SEND" || command == "CONNECT", SharesID: command == "SEND",
		IsUncounted: slices.Contains(uncounted, command),
	}
}

// handshake pairs CONNECT, which has no request ID, with its response.
var handshake = tally.ID{Scope: -1}

// sendOf pairs a SEND with its response by their producer and sequence ID. All chunks of a message have the same
// sequence ID.
func sendOf(command wire.Command) tally.ID {
	return tally.ID{Scope: scopeOf(command.Uint(wire.Handle)), Number: command.Uint(wire.Sequence)}
}

func scopeOf(producer uint64) int64 { return int64(producer) + 1 }

// forgetSends ends the sends of a producer that was closed. The client repeats them once it has created the producer again.
func (c *counter) forgetSends(producer uint64) {
	c.EndScope(scopeOf(producer), requestlog.ProducerClosed)
}

type counter struct {
	*tally.Conn
	subjects subjects
	// consumers maps consumer IDs to subscriptions. Readers are omitted.
	consumers map[uint64]subscription
	// producers maps producer IDs to topics.
	producers map[uint64]string
	// unconfirmed has the messages of each sequence ID without a receipt. The chunks of a message count once.
	unconfirmed map[tally.ID]batch
	// response is the broker's command that is being read.
	response wire.Command
	// sendResponder is the method value of endSend. It is stored so that it is not allocated again for each send.
	sendResponder tally.Responder
}

type batch struct {
	messages int64
	sent     time.Time
}

type subscription struct {
	tally.Source
	// shared says that the broker ignores cumulative acknowledgements.
	shared bool
	// hasPermits says that a FLOW has followed the SUBSCRIBE, possibly before its response.
	hasPermits bool
}

// Tally is the [tally.Decoder] of Pulsar.
func Tally(conn *tally.Conn) (up, down tally.Reader) {
	c := &counter{
		Conn: conn, subjects: subjects{map[uint64]requestlog.Subject{}, map[uint64]requestlog.Subject{}},
		consumers: map[uint64]subscription{}, producers: map[uint64]string{}, unconfirmed: map[tally.ID]batch{},
	}
	c.sendResponder = c.endSend
	parsed := func(note func(name string, command wire.Command)) tally.Reader {
		return tally.Whole(read, func(frame []byte, _ framing.Frame) {
			if command, err := wire.Parse(frame); err == nil {
				note(typeNames[command.Type], command)
			}
		})
	}
	return parsed(c.noteRequest), parsed(c.noteResponse)
}

func (c *counter) noteRequest(name string, command wire.Command) {
	if _, isRecorded := roles[name]; !isRecorded {
		return
	}
	kind := kindOf(name)
	subject, at, values := c.subjects.describe(name, command)
	confirm := c.noteEffect(name, command)
	switch id := requestIDs[name]; {
	case name == "SEND":
		c.Await(sendOf(command), kind, c.sendResponder).About(subject, at)
	case name == "CONNECT":
		c.Await(handshake, kind, c.endHandshake).About(subject, at)
	case id != 0 && command.HasUint(id):
		c.Await(tally.ID{Number: command.Uint(id)}, kind, c.responder(confirm)).About(subject, at)
	default:
		c.Note(kind, subject, requestlog.Result{Position: at, Values: values})
		if name == "ACK" {
			c.Tell(kind)
			confirm()
		}
	}
}

// noteEffect records what a client's command does. It returns the function that records the rest after a success.
func (c *counter) noteEffect(name string, command wire.Command) (confirm func()) {
	confirm = func() {}
	switch name {
	case "FLOW":
		c.Ask(kindOf(name))
		c.noteFlow(command)
	case "SEND":
		c.noteSend(command)
	case "PRODUCER":
		id := command.Uint(wire.ProducerID)
		c.producers[id] = command.Text(wire.Topic)
		// The client may have written sends while the broker's CLOSE_PRODUCER was on its way. They get no response.
		confirm = func() { c.forgetSends(id) }
	case "SEEK":
		c.noteSeek(command)
	case "UNSUBSCRIBE":
		c.noteSeek(command)
		id := command.Uint(wire.Handle)
		if s, isKnown := c.consumers[id]; isKnown {
			confirm = func() { c.Unsubscribe(id, s.Source) }
		}
	case "CLOSE_CONSUMER": // The broker ignores its further acknowledgements.
		delete(c.consumers, command.Uint(wire.Handle))
		c.CloseConsumer(command.Uint(wire.Handle))
	case "SUBSCRIBE":
		c.Resume()
		subscribe := c.noteSubscription(command)
		source, mode := modeOf(command)
		confirm = func() {
			subscribe()
			c.NoteMode(source, mode)
		}
	case "REDELIVER_UNACKNOWLEDGED_MESSAGES":
		c.AskAgain()
	case "ACK":
		confirm = c.acknowledgement(command)
	}
	return confirm
}

// responder returns the reader of the responses to a command with a request ID. Only the first response is counted.
func (c *counter) responder(confirm func()) tally.Responder {
	const producerReady = 6
	isFirst := true
	return func(q *tally.Request, _ []byte) {
		name := typeNames[c.response.Type]
		switch fields := responses[name]; {
		case !isFirst || q.Kind().IsUncounted:
			c.noteStrayError()
		case c.response.HasUint(fields.code):
			c.Fail(q.Kind(), codeOf(c.response.Uint(fields.code), c.response.Text(fields.text)))
		default:
			c.Succeed(q.Kind())
			confirm()
		}
		isFirst = false
		// The broker responds again once the producer is ready.
		isWaiting := name == "PRODUCER_SUCCESS" && c.response.HasUint(producerReady) && c.response.Uint(producerReady) == 0
		if !isWaiting {
			q.End(c.subjects.resultOf(name, c.response))
		}
	}
}

// noteStrayError counts an ERROR that is not the response to a counted request. It is counted as a failure of CONNECT,
// because such an error usually rejects a handshake or a reauthentication.
func (c *counter) noteStrayError() {
	if c.response.Type == wire.Error {
		c.Fail(kindOf("CONNECT"), codeOf(c.response.Uint(wire.ErrorCode), ""))
	}
}

func (c *counter) endHandshake(q *tally.Request, _ []byte) {
	q.End(c.subjects.resultOf(typeNames[c.response.Type], c.response))
}

func (c *counter) endSend(q *tally.Request, _ []byte) {
	name := typeNames[c.response.Type]
	if name == "SEND_RECEIPT" {
		c.Succeed(q.Kind())
	}
	q.End(c.subjects.resultOf(name, c.response))
}

func (c *counter) noteSend(command wire.Command) {
	messages := max(1, int64(command.Uint(wire.SendCount)))
	remember(c.unconfirmed, sendOf(command), batch{messages, time.Now()})
	topic := c.producers[command.Uint(wire.Handle)]
	c.Sequence(topic, topic, int64(command.Uint(wire.Sequence)), messages)
}

func (c *counter) noteSeek(command wire.Command) {
	c.MovePosition()
	if s, isKnown := c.consumers[command.Uint(wire.Handle)]; isKnown {
		c.Move(tally.Move{Kind: tally.Seek, Source: s.Source})
	}
}

func (c *counter) noteSubscription(command wire.Command) (confirm func()) {
	const shared, keyShared, initialPosition, latest = 1, 3, 13, 0
	id := command.Uint(wire.SubscribeConsumer)
	kind := command.Uint(wire.SubscribeType)
	delete(c.consumers, id)
	if !command.HasUint(wire.SubscribeDurable) || command.Uint(wire.SubscribeDurable) != 0 {
		source := tally.Source{Group: command.Text(wire.SubscribeName), Topic: wire.FullName(command.Text(wire.Topic))}
		c.consumers[id] = subscription{Source: source, shared: kind == shared || kind == keyShared}
		isAtEnd := command.Uint(initialPosition) == latest
		return func() {
			c.Subscribe(id, source, isAtEnd)
			if c.consumers[id].hasPermits {
				c.GrantPermits(id)
			}
		}
	}
	return func() {}
}

// modeOf reads a SUBSCRIBE. The source of a reader has no group.
func modeOf(command wire.Command) (tally.Source, tally.Mode) {
	const readsCompacted = 11
	source := tally.Source{Topic: wire.FullName(command.Text(wire.Topic))}
	if isDurable := !command.HasUint(wire.SubscribeDurable) || command.Uint(wire.SubscribeDurable) != 0; isDurable {
		source.Group = command.Text(wire.SubscribeName)
	}
	kind := nameOf(command.Uint(wire.SubscribeType), "Exclusive", "Shared", "Failover", "Key_Shared")
	return source, tally.Mode{Type: kind, ReadsCompacted: command.Uint(readsCompacted) != 0}
}

func (c *counter) noteFlow(command wire.Command) {
	id := command.Uint(wire.Handle)
	if s, isKnown := c.consumers[id]; isKnown && command.Uint(wire.FlowPermits) > 0 {
		s.hasPermits = true
		c.consumers[id] = s
		c.GrantPermits(id)
	}
}

// noteReceipt records a SEND_RECEIPT. The receipt of a duplicate, which has the entry ID -1, counts as a success too.
func (c *counter) noteReceipt(command wire.Command) {
	id := sendOf(command)
	if !c.Respond(id, nil) { // A receipt can still arrive after the producer or the client's side was closed.
		c.SucceedAskedAt(kindOf("SEND"), c.unconfirmed[id].sent)
	}
	c.Confirm(c.unconfirmed[id].messages)
	delete(c.unconfirmed, id)
}

// acknowledgement returns the function that notes an ACK. A transactional ACK may be undone, and an ACK with an ack_set may
// leave a part of its batch, so neither need acknowledge its entry.
func (c *counter) acknowledgement(command wire.Command) (confirm func()) {
	const ackType, messageIDs, transaction = 2, 3, 6
	s, isKnown := c.consumers[command.Uint(wire.Handle)]
	if !isKnown {
		return func() {}
	}
	cumulative := command.Uint(ackType) == 1
	if cumulative && s.shared {
		return func() {}
	}
	var ranges [][2]int64
	for _, id := range command.Repeated(messageIDs) {
		first, last := positionOf(id), positionOf(id)
		if isPartOfBatch(id) && !c.TryToAcknowledgePart(s.Source, last, id.Uints(ackSet)) {
			last--
		}
		if cumulative {
			first = math.MinInt64
		}
		if first <= last {
			c.TryToAcknowledge(s.Source, first, last)
		}
		if command.HasUint(transaction) {
			last = math.MinInt64
		}
		ranges = append(ranges, [2]int64{first, last})
	}
	return func() {
		for _, r := range ranges {
			c.Acknowledge(s.Source, r[0], r[1])
		}
	}
}

func positionOf(id wire.Fields) int64 {
	return wire.Offset(int64(id.Uint(wire.IDLedger)), int64(id.Uint(wire.IDEntry)))
}

func (c *counter) noteResponse(name string, command wire.Command) {
	c.response = command
	fields, hasID := responses[name]
	switch {
	case hasID && c.Respond(tally.ID{Number: command.Uint(fields.id)}, nil):
	case name == "ERROR":
		c.noteStrayError()
		if !c.Respond(handshake, nil) {
			c.Note(kindOf(name), requestlog.Subject{Options: requestlog.FromBroker}, c.subjects.resultOf(name, command))
		}
	case name == "CONNECTED":
		c.Succeed(kindOf("CONNECT"))
		c.Respond(handshake, nil)
	case name == "SEND_RECEIPT":
		c.noteReceipt(command)
	case name == "SEND_ERROR":
		c.Fail(kindOf("SEND"), codeOf(command.Uint(wire.SendErrorCode), ""))
		c.Respond(sendOf(command), nil)
	default:
		c.notePush(name, command)
	}
}

// pushed lists the commands that a broker sends without a request.
var pushed = []string{"MESSAGE", "CLOSE_PRODUCER", "CLOSE_CONSUMER", "ACTIVE_CONSUMER_CHANGE", "REACHED_END_OF_TOPIC"}

func (c *counter) notePush(name string, command wire.Command) {
	if !slices.Contains(pushed, name) {
		return
	}
	subject, result := c.subjects.describePush(name, command)
	c.Note(kindOf(name), subject, result)
	switch name {
	case "CLOSE_PRODUCER":
		c.forgetSends(command.Uint(wire.Handle))
		c.Fail(kindOf("PRODUCER"), tally.Code{Name: name, Redirects: true})
	case "CLOSE_CONSUMER":
		c.CloseConsumer(command.Uint(wire.Handle))
		c.Fail(kindOf("SUBSCRIBE"), tally.Code{Name: name, Redirects: true})
	case "MESSAGE":
		if s, isKnown := c.consumers[command.Uint(wire.Handle)]; isKnown {
			c.Push(s.Source, positionOf(command.Nested(wire.MessageID)))
		} else {
			c.DeliverRecords()
		}
	}
}

// final has the errors after which a client gives up.
var final = strings.Fields(`AuthorizationError ConsumerBusy ProducerBusy ProducerFenced TopicNotFound SubscriptionNotFound
	TopicTerminatedError IncompatibleSchema ConsumerAssignError InvalidTxnStatus NotAllowedError TransactionConflict TransactionNotFound`)

// codeOf classifies an error. It needs the text because only one of ServiceNotReady's meanings asks for another lookup.
func codeOf(number uint64, text string) tally.Code {
	name := fmt.Sprint("error ", number)
	if number < uint64(len(serverErrors)) {
		name = serverErrors[number]
	}
	redirects := name == "AuthenticationError" || strings.Contains(text, "redo the lookup")
	return tally.Code{Name: name, Redirects: redirects, Final: slices.Contains(final, name)}
}
