// Package tally pairs the requests of a test's clients with the broker's responses, and counts them for the rules of a
// verdict. It passes the same pairs to package requestlog, which shows them to a reader.
//
// [Tally.Tap] is the layer of a link that is nearest to the client, so it sees injected errors as the client does. It
// changes and delays nothing. Each broker's package has the [Decoder] of its protocol. The rules are pure functions of
// a [Reading].
package tally

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/requestlog"
)

// Role is the purpose of a request, for the rules and for the log.
type Role = requestlog.Role

// The roles are described at [requestlog.Role].
const (
	Other       = requestlog.Other
	Lookup      = requestlog.Lookup
	Start       = requestlog.Start
	Heartbeat   = requestlog.Heartbeat
	Step        = requestlog.Step
	Transaction = requestlog.Transaction
	Acknowledge = requestlog.Acknowledge
	Send        = requestlog.Send
	Receive     = requestlog.Receive
)

// Kind is a kind of request, with its name in the protocol.
type Kind struct {
	Name string
	Role Role
	// Waits means that the broker may hold the response until another event, as it does for a join.
	Waits bool
	// Dispatched means that the broker chooses a poll's messages, whereas a fetch names their offset.
	Dispatched bool
	// OneWay means that the tally sees no response to the request.
	OneWay bool
	// Directs means that a successful response may keep the client from working, as an empty assignment does.
	Directs bool
	// MayBeIgnored means that a missing response says nothing about the broker, so the request is never [Entry.Unanswered].
	// Pulsar ignores the sends of a producer that it has closed.
	MayBeIgnored bool
	// SharesID means that pending requests may have the same [ID], and get their responses in order.
	SharesID bool
	// IsUncounted means that the request has no [Entry].
	IsUncounted bool
}

// Code is an error of a response.
type Code struct {
	Name string
	// Redirects says that the error sends the client elsewhere: to another node, another offset or other credentials.
	Redirects bool
	// Remedy is the request that the client must send to recover from the error, or empty.
	Remedy string
	// Disables means that the broker fails the client's other requests too, until the client has sent the Remedy.
	Disables bool
	// Stale says that the request had a generation which the broker had already rejected.
	Stale bool
	// Final says that the protocol does not expect the client to try again.
	Final bool
}

// isDenial reports whether Kafka has rejected the client's credentials, or denied it a permission.
func (c Code) isDenial() bool {
	return c.Name == "SASL_AUTHENTICATION_FAILED" || strings.HasSuffix(c.Name, "_AUTHORIZATION_FAILED")
}

// Entry summarizes the requests of one kind.
type Entry struct {
	Kind
	// Asked and Succeeded are the times of the latest request and of the latest success. Zero is never.
	Asked, Succeeded time.Time
	// Worked is when the latest of the successful requests was sent, or zero.
	Worked time.Time
	// Unanswered is the time of the oldest request that waits for its response on an open connection, or zero.
	Unanswered time.Time
}

// Errors counts the responses with one error code to one kind of request.
type Errors struct {
	Kind Kind
	Code Code
	Series
}

// Reading is a snapshot of a [Tally].
type Reading struct {
	Entries []Entry
	Errors  []Errors
	// Sends counts the requests that produce messages.
	Sends Series
	// Deliveries counts the messages that the clients have received. It may count too many.
	Deliveries Series
	// Began is the time of the first request, and Delivered that of the latest response with messages.
	Began, Delivered time.Time
	// Rewound is when a client first asked to go back, with a seek or with a commit below an earlier one. Zero is never.
	Rewound time.Time
	// Replays counts the acknowledged messages that were redelivered. Replayed is the time of the earliest
	// acknowledgement of such a message that reached the broker in time, or zero.
	Replays  int
	Replayed time.Time
	// Sought is the time of the latest seek, and SoughtReplays counts the replays that have followed a seek.
	Sought        time.Time
	SoughtReplays int
	// Overtaken counts the messages first delivered after a later message of their partition.
	Overtaken int
	// Confirmed counts the messages whose sends the broker has confirmed. Resent counts the messages whose sequence
	// numbers have not advanced, as in a retry.
	Confirmed, Resent int64
	// MiscountsSends means that a batch was counted as one message.
	MiscountsSends bool
	// Resumed is when a client last subscribed or asked for redeliveries.
	Resumed time.Time
	// AskedAgain is when a client last asked for redeliveries.
	AskedAgain time.Time
	// Throttle is the pause that ends last.
	Throttle Throttle
	// Consumers has the number of open consumers for each Pulsar subscription that has had one.
	Consumers map[string]int
	// WithoutPermits has the Pulsar sources of which no open consumer has granted a permit, and when the latest of
	// those consumers subscribed.
	WithoutPermits map[Source]time.Time
	// Deletions lists the Pulsar subscriptions that the client has deleted, in order.
	Deletions []Deletion
	// IsUnassigned means that the latest member to join a classic Kafka group has got no partition.
	IsUnassigned bool
	// Groups maps each group or subscription with deliveries or commits to whether it has committed an offset below an
	// earlier one.
	Groups map[string]bool
	// Stale is the longest use of a generation that the broker had rejected.
	Stale StaleUse
	// Unreadable means that a client's connection could not be decoded.
	Unreadable bool
	// Forgets means that some messages were not stored, to bound memory.
	Forgets bool
}

// Tally counts the requests of all clients of one test. The zero value is ready, and safe for concurrent use.
type Tally struct {
	// Log has each request with its outcome. [Tally.Rows] and [Tally.WriteLog] add the pending ones.
	Log requestlog.Log
	// members has its own lock.
	members members

	mu sync.Mutex
	// summary lacks Entries and Errors.
	summary Reading
	entries map[Kind]*Entry
	errors  []Errors
	open    map[*Request]bool
	uses    map[useKey]*use
	streams map[Source]*stream
	// remembered is the size of the messages in the streams.
	remembered int
	// sequences holds each producer's highest sequence number, and revoked the rejected generations.
	sequences map[string]int64
	revoked   map[string]*StaleUse
	// byInstance has the results of [Tally.MessagesOfInstance].
	byInstance map[int]int64
	// sent counts the messages that were sent to each topic, without the retries of [Reading.Resent].
	sent      map[string]int64
	consumers map[consumer]*consumerState
	modes     map[Source][]Mode
	arrivals  map[Source]*arrivals
	watchers  map[Source]Watcher
	// pulled has the results of [Tally.Pulls], with an entry for each followed group.
	pulled map[string][]Pulled
	// shorteners has the functions of [Tally.Shorten], by their [Source].
	shorteners sync.Map
	kafka      partitions
	// deadline is that of the test's latest wait, and cutShort counts the errors that such deadlines have caused.
	deadline time.Time
	cutShort int
}

// Read returns the tally as it is now.
func (t *Tally) Read() Reading {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.summary
	r.Sends = slices.Clone(r.Sends)
	r.Deletions = slices.Clone(r.Deletions)
	r.Deliveries = slices.Clone(r.Deliveries)
	r.Consumers = t.countConsumers()
	r.WithoutPermits = t.findWithoutPermits()
	r.Groups = t.findGroups()
	for _, kind := range slices.SortedFunc(maps.Keys(t.entries), func(a, b Kind) int { return cmp.Compare(a.Name, b.Name) }) {
		e := *t.entries[kind]
		for q := range t.open {
			if !q.isAwaited || q.kind != kind {
				continue
			}
			if e.Unanswered.IsZero() || q.asked.Before(e.Unanswered) {
				e.Unanswered = q.asked
			}
		}
		r.Entries = append(r.Entries, e)
	}
	for _, e := range t.errors {
		e.Series = slices.Clone(e.Series)
		r.Errors = append(r.Errors, e)
	}
	return r
}

// Sent returns how many requests with messages the clients have sent, or zero if t is nil.
func (t *Tally) Sent() int64 {
	if t == nil {
		return 0
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.summary.Sends.Count()
}

func (t *Tally) entry(kind Kind) *Entry {
	if t.entries == nil {
		t.entries = map[Kind]*Entry{}
		t.summary.Began = time.Now()
	}
	if t.entries[kind] == nil {
		t.entries[kind] = &Entry{Kind: kind}
	}
	return t.entries[kind]
}

func (t *Tally) noteRequest(kind Kind, now time.Time) {
	t.entry(kind).Asked = now
	if kind.Role == Send {
		t.summary.Sends.add(now, 1)
	}
}

func (t *Tally) noteSuccess(kind Kind, asked, now time.Time) {
	e := t.entry(kind)
	e.Succeeded = now
	e.Worked = Later(e.Worked, asked)
}

// maxCodes bounds the memory for a peer that invents codes.
const maxCodes = 256

func (t *Tally) noteError(kind Kind, code Code, now time.Time) {
	i := slices.IndexFunc(t.errors, func(e Errors) bool { return e.Kind == kind && e.Code == code })
	switch {
	case i >= 0:
		t.errors[i].add(now, 1)
	case len(t.errors) < maxCodes:
		t.errors = append(t.errors, Errors{kind, code, Series{{now, 1}}})
	}
}
