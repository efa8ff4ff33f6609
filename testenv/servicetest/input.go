package servicetest

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/clientcall"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/deployed"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
	_ "github.com/brokerfault/brokerfault/testenv/numbered" // It sets deployed.Open.
)

// input is a topic, a URL or stdin, with the numbered topic that feeds it and checks its messages.
type input struct {
	deployed.Topic
	// name is that of the topic, or empty.
	name string
	// base is added to the number of a message, so that the IDs of all inputs differ.
	base int
	// store takes messages without the history's knowledge. It is the journal, if the input has one.
	store   store.Log
	journal *journal
	// rejected, ended and exited are the latest messages before the end of a fault in which every write failed, before a fault
	// ended the service, and before its recovery from an exit.
	rejected, ended, exited history.ID

	mu sync.Mutex
	// resent has the messages that were sent again. Their results stay out of the history, and set the value here instead.
	resent map[history.ID]bool
}

func (r *run) openInputs() {
	names := r.names.inputs
	if r.in.shape != viaTopic {
		names = []string{""}
	}
	for i, name := range names {
		in := &input{name: name, base: i * maxNumber, resent: map[history.ID]bool{}}
		encoding := r.encodingOf(in)
		open := func(group string) store.Log {
			return r.broker.open(store.Spec{Name: name, Group: group, Partitions: keys, Encoding: hidingOthers(encoding)})
		}
		in.journal = r.newJournal(encoding, open)
		if in.journal != nil {
			open = func(string) store.Log { return in.journal }
		}
		in.store = open("")
		in.Topic = deployed.Open(r.env, r.broker.links(), deployed.Spec{
			Name: cmp.Or(name, "the input"), Store: open, Partitions: keys, Form: encoding.Form,
			ExactlyOnce: r.ExactlyOnce, Ordered: r.Ordered, Omits: r.Filters || r.onlyState(),
			// The user can search for the full ID in the logs and in the output.
			NameOf: func(id history.ID) string { return r.idOf(in, id) },
		})
		r.inputs = append(r.inputs, in)
		r.env.Note("message #1 of input %d has the ID %s", i+1, r.idOf(in, 1))
	}
}

func (r *run) idOf(in *input, id history.ID) string { return r.prefix.id(in.base + int(id)) }

var errNoID = errors.New("the value has no ID of this input")

// encodingOf converts the number of a message to what the service gets, and back.
func (r *run) encodingOf(in *input) store.Encoding {
	valuesOf := func(number string) values {
		n, _ := strconv.Atoi(number)
		if n == 0 { // Such a message only serves as a sample.
			return r.messageValues(in.base, 0)
		}
		r.marks.mark(r.log, in.base+n)
		return r.messageValues(in.base+n, in.PartitionOf(history.ID(n)))
	}
	decode := func(value []byte) (string, error) {
		s := scanner{prefix: r.prefix, into: &sightings{}}
		s.scan(value)
		if len(s.into.list) == 0 || s.into.list[0].n/maxNumber != in.base/maxNumber {
			return "", errNoID
		}
		return strconv.Itoa(s.into.list[0].n - in.base), nil
	}
	encode := func(number string) []byte { return r.encode(valuesOf(number).expand(r.Message)) }
	return store.Encoding{
		Form:    clientcall.Form{Encode: encode, Decode: decode},
		Keys:    func(number string) string { return valuesOf(number)["key"] },
		Headers: func(number string) [][2]string { return r.headersWith(valuesOf(number)) },
	}
}

// hidingOthers keeps the values without an ID out of the history. Those of an earlier claim have the secrets of the template.
func hidingOthers(e store.Encoding) store.Encoding {
	decode := e.Form.Decode
	e.Form.Decode = func(value []byte) (string, error) {
		number, _ := decode(value)
		return cmp.Or(number, "another value"), nil
	}
	return e
}

// resultOf returns the message that an ID in the output is a result of, or zero. The ID may be another input's, or another
// number that looks like an ID.
func (in *input) resultOf(n int) history.ID {
	id := history.ID(n - in.base)
	if id < 1 || int(id) > in.History().Len() {
		return 0
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if _, isResent := in.resent[id]; isResent {
		in.resent[id] = true
		return 0
	}
	return id
}

// latest returns the latest message that was sent.
func (in *input) latest() history.ID { return history.ID(in.History().Len()) }

// excuse frees the service from messages. by is the check that the history names.
func (in *input) excuse(by check.Check, messages history.Span) {
	in.History().Append(history.Event{Kind: history.Excused, Name: by.ID, Span: messages})
}

// resend sends messages again. [input.arrivals] then shows whether the service passes them on.
func (r *run) resend(in *input, messages []history.ID) {
	r.t.Helper()
	in.mu.Lock()
	for _, id := range messages {
		in.resent[id] = false
	}
	in.mu.Unlock()
	for _, ofKey := range seq.Group(messages, in.PartitionOf) {
		r.require("the missing messages are sent again", func(ctx context.Context) error {
			return in.store.Append(ctx, in.PartitionOf(ofKey[0]), seq.Map(ofKey, history.ID.String))
		})
	}
}

// arrivals returns the messages that have reached the output since they were sent again.
func (in *input) arrivals() []history.ID {
	in.mu.Lock()
	defer in.mu.Unlock()
	return seq.Filter(slices.Collect(maps.Keys(in.resent)), func(id history.ID) bool { return in.resent[id] })
}

// rejection returns the error of the latest message that a URL or stdin was given, or nil.
func (r *run) rejection() error {
	if j := r.inputs[0].journal; j != nil {
		return j.latestError()
	}
	return nil
}

func (r *run) eachInput(act func(deployed.Topic)) {
	r.t.Helper()
	for _, in := range r.inputs {
		act(in.Topic)
	}
}

// supply sends n messages of each key in the background.
func (r *run) supply(n int) { r.eachInput(func(t deployed.Topic) { t.Supply(n) }) }

// burst gives the service a backlog of a few seconds at most.
func (r *run) burst() { r.supply(0) }

func (r *run) pauseFeed() { r.eachInput(func(t deployed.Topic) { t.Pause(r.limit) }) }

func (r *run) resumeFeed() { r.eachInput(deployed.Topic.Resume) }

// countSent returns the number of messages so far.
func (r *run) countSent() (n int) {
	r.eachInput(func(t deployed.Topic) { n += t.History().Len() })
	return n
}
