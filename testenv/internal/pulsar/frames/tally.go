package frames

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar/wire"
)

// requestIDs maps each command to the field of the request ID that its response repeats.
var requestIDs = map[string]wire.Field{
	"SUBSCRIBE": 5, "PRODUCER": 3, "PARTITIONED_METADATA": 2, "LOOKUP": 2, "SEEK": 2, "UNSUBSCRIBE": 2, "GET_LAST_MESSAGE_ID": 2,
	"CLOSE_PRODUCER": 2, "CLOSE_CONSUMER": 2, "ACK": 8,
	"NEW_TXN": 1, "ADD_PARTITION_TO_TXN": 1, "ADD_SUBSCRIPTION_TO_TXN": 1, "END_TXN": 1,
}

// responseFields holds the field numbers of a type of response. code is unset for a type without an error.
type responseFields struct{ id, code, text wire.Field }

var responses = map[string]responseFields{
	"SUCCESS": {id: 1}, "PRODUCER_SUCCESS": {id: 1}, "GET_LAST_MESSAGE_ID_RESPONSE": {id: 2}, "ERROR": {1, 2, 3},
	"PARTITIONED_METADATA_RESPONSE": {2, 4, 5}, "LOOKUP_RESPONSE": {4, 6, 7}, "ACK_RESPONSE": {6, 4, 5},
	"NEW_TXN_RESPONSE": {1, 4, 5}, "ADD_PARTITION_TO_TXN_RESPONSE": {1, 4, 5}, "ADD_SUBSCRIPTION_TO_TXN_RESPONSE": {1, 4, 5},
	"END_TXN_RESPONSE": {1, 4, 5},
}

var roles = map[string]tally.Role{"SEND": tally.Send, "ACK": tally.Acknowledge, "END_TXN": tally.Transaction}

func kindOf(command string) tally.Kind {
	return tally.Kind{Name: command, Role: roles[command], OneWay: command == "FLOW", Directs: command == "LOOKUP"}
}

type counter struct {
	*tally.Conn
	// consumers maps consumer IDs to subscriptions. Readers are omitted.
	consumers map[uint64]subscription
	// producers maps producer IDs to topics. sends holds each SEND that awaits its receipt.
	producers map[uint64]string
	sends     map[[2]uint64]pendingSend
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
	c := counter{conn, map[uint64]subscription{}, map[uint64]string{}, map[[2]uint64]pendingSend{}}
	l := newLogger(conn)
	parsed := func(note func(string, wire.Command, []byte), log func(string, wire.Command)) tally.Reader {
		return tally.Whole(read, func(frame []byte, _ framing.Frame) {
			if command, err := wire.Parse(frame); err == nil {
				name := typeNames[command.Type]
				if note(name, command, frame); conn.Log() != nil {
					log(name, command)
				}
			}
		})
	}
	return parsed(c.noteRequest, l.logRequest), parsed(c.noteResponse, l.logResponse)
}

func (c counter) noteRequest(name string, command wire.Command, _ []byte) {
	kind, confirm := kindOf(name), func() {}
	switch name {
	case "CONNECT":
		c.Ask(kind)
	case "FLOW":
		c.Ask(kind)
		c.noteFlow(command)
	case "SEND":
		c.Ask(kind)
		c.noteSend(command)
	case "PRODUCER":
		c.producers[command.Uint(wire.ProducerID)] = command.Text(wire.Topic)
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
		confirm = c.noteSubscription(command)
	case "REDELIVER_UNACKNOWLEDGED_MESSAGES":
		c.Resume()
	case "ACK":
		confirm = c.acknowledgement(command)
	}
	if field, has := requestIDs[name]; has && command.HasUint(field) {
		c.Await(command.Uint(field), kind, func(frame []byte) {
			response, _ := wire.Parse(frame) // It has been parsed before.
			if fields := responses[typeNames[response.Type]]; response.HasUint(fields.code) {
				c.Fail(kind, codeOf(response.Uint(fields.code), response.Text(fields.text)))
				return
			}
			c.Succeed(kind)
			confirm()
		})
	} else if name == "ACK" {
		c.Tell(kind)
		confirm()
	}
}

func (c counter) noteSeek(command wire.Command) {
	c.MovePosition()
	if s, isKnown := c.consumers[command.Uint(wire.Handle)]; isKnown {
		c.Seek(s.Source)
	}
}

type pendingSend struct {
	messages int64
	asked    time.Time
}

func sendOf(command wire.Command) [2]uint64 {
	return [2]uint64{command.Uint(wire.Handle), command.Uint(wire.Sequence)}
}

func (c counter) noteSend(command wire.Command) {
	messages := max(1, int64(command.Uint(wire.SendCount)))
	remember(c.sends, sendOf(command), pendingSend{messages, time.Now()})
	topic := c.producers[command.Uint(wire.Handle)]
	c.Sequence(topic, topic, int64(command.Uint(wire.Sequence)), messages)
}

func (c counter) noteSubscription(command wire.Command) (confirm func()) {
	const shared, keyShared, initialPosition, latest = 1, 3, 13, 0
	id, kind := command.Uint(wire.SubscribeConsumer), command.Uint(wire.SubscribeType)
	delete(c.consumers, id)
	if !command.HasUint(wire.SubscribeDurable) || command.Uint(wire.SubscribeDurable) != 0 {
		source := tally.Source{Group: command.Text(wire.SubscribeName), Topic: wire.FullName(command.Text(wire.Topic))}
		c.consumers[id] = subscription{Source: source, shared: kind == shared || kind == keyShared}
		isAtEnd := command.Uint(initialPosition) == latest
		return func() {
			if c.Subscribe(id, source, isAtEnd); c.consumers[id].hasPermits {
				c.GrantPermits(id)
			}
		}
	}
	return func() {}
}

func (c counter) noteFlow(command wire.Command) {
	id := command.Uint(wire.Handle)
	if s, isKnown := c.consumers[id]; isKnown && command.Uint(wire.FlowPermits) > 0 {
		s.hasPermits = true
		c.consumers[id] = s
		c.GrantPermits(id)
	}
}

// noteReceipt reads a SEND_RECEIPT. That of a duplicate has the entry ID -1.
func (c counter) noteReceipt(command wire.Command) {
	send := c.sends[sendOf(command)]
	delete(c.sends, sendOf(command))
	c.SucceedAskedAt(kindOf("SEND"), send.asked)
	c.Confirm(send.messages)
}

// acknowledgement returns the function that notes an ACK. A transactional ACK may be undone, and an ACK with a bit set
// covers only part of a batch.
func (c counter) acknowledgement(command wire.Command) (confirm func()) {
	const ackType, messageIDs, transaction, bitSet = 2, 3, 6, 5
	s, isKnown := c.consumers[command.Uint(wire.Handle)]
	if !isKnown {
		return func() {}
	}
	cumulative := command.Uint(ackType) == 1
	var ranges [][2]int64
	for _, id := range command.Repeated(messageIDs) {
		first, last := positionOf(id), positionOf(id)
		switch {
		case command.HasUint(transaction), id.HasUint(bitSet), id.Nested(bitSet) != nil, cumulative && s.shared:
			last = -1
		case cumulative:
			first = math.MinInt64
		}
		ranges = append(ranges, [2]int64{first, last})
		c.TryToAcknowledge(s.Source, first, last)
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

func (c counter) noteResponse(name string, command wire.Command, frame []byte) {
	fields, hasID := responses[name]
	switch {
	case hasID && c.Respond(command.Uint(fields.id), frame):
	case name == "ERROR": // The errors of a handshake, and of its renewal, belong to no request.
		c.Fail(kindOf("CONNECT"), codeOf(command.Uint(fields.code), ""))
	case name == "CONNECTED":
		c.Succeed(kindOf("CONNECT"))
	case name == "SEND_RECEIPT":
		c.noteReceipt(command)
	case name == "SEND_ERROR":
		c.Fail(kindOf("SEND"), codeOf(command.Uint(wire.SendErrorCode), ""))
	case name == "CLOSE_PRODUCER":
		c.Fail(kindOf("PRODUCER"), tally.Code{Name: name, Redirects: true})
	case name == "CLOSE_CONSUMER":
		c.CloseConsumer(command.Uint(wire.Handle))
		c.Fail(kindOf("SUBSCRIBE"), tally.Code{Name: name, Redirects: true})
	case name == "MESSAGE":
		if s, isKnown := c.consumers[command.Uint(wire.Handle)]; isKnown {
			c.Deliver(s.Source, positionOf(command.Nested(wire.MessageID)), nil, 0)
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
