package history

import (
	"fmt"
	"iter"
	"slices"
	"strconv"
	"time"
)

// ID identifies a record. Records are numbered from 1 in the order in which they are sent.
type ID int

func (id ID) String() string { return strconv.Itoa(int(id)) }

// Span is N consecutive records, such as those of one call.
type Span struct {
	First ID  `json:"id,omitempty"`
	N     int `json:"n,omitempty"`
}

// One returns the span of a single record.
func One(id ID) Span { return Span{id, 1} }

// Last returns the last record of a span that is not empty.
func (s Span) Last() ID { return s.First + ID(s.N) - 1 }

// Has reports whether the span contains a record.
func (s Span) Has(id ID) bool { return s.First <= id && id <= s.Last() }

// IDs yields the records in order.
func (s Span) IDs() iter.Seq[ID] {
	return func(yield func(ID) bool) {
		for i := range s.N {
			if !yield(s.First + ID(i)) {
				return
			}
		}
	}
}

// Reference is the actor number of the harness's own client.
const Reference = -1

// Event is one thing that happened. The comment of each [Kind] names the fields that it uses.
type Event struct {
	// Seq is the position in the history, counted from 1. It is the only clock that rules may use, so that
	// load does not change a verdict. [History.Append] sets it.
	Seq int `json:"seq"`
	// At is the time since the history began, for display. [History.Append] sets it.
	At   time.Duration `json:"ns"`
	Kind Kind          `json:"kind"`
	// Actor is the number of a caller or a member, or [Reference].
	Actor int `json:"actor,omitempty"`
	// Instance is the number of the service instance that has made the call of a [Sent] event, or zero.
	Instance int `json:"instance,omitempty"`
	Span
	// Name names a fault, a call or a check.
	Name string `json:"name,omitempty"`
	// Text is an error, a remark or a foreign value (one that nobody sent). It is truncated to [MaxText] bytes.
	Text string `json:"text,omitempty"`
	// Offsets has, for each partition, the offset below which all records are committed.
	Offsets []int64 `json:"offsets,omitempty"`
	// Partitions has the stored records of each partition, in order.
	Partitions [][]Stored `json:"partitions,omitempty"`
	// Sample is that of a [Sampled] event.
	Sample *Sample `json:"sample,omitempty"`
	// Ref and AsOf are the Seq of earlier events.
	Ref  int `json:"ref,omitempty"`
	AsOf int `json:"as_of,omitempty"`
}

// MaxText is the maximum length of [Event.Text] in bytes.
const MaxText = 400

// Kind is the type of an event.
type Kind uint8

// The kinds. A saved history has their names, so their order may change.
const (
	// Sent begins a call of Actor with the new records Span. Use [History.Send].
	Sent Kind = iota + 1
	// Acknowledged says that Span must be stored.
	Acknowledged
	// Failed says that the send of Span returned the error Text. The records may be stored or not.
	Failed
	// Aborted says that the transaction of Span is aborted on purpose, so its records must never be visible.
	Aborted
	// Abandoned says that the send of Span failed in a transaction, which is then aborted.
	Abandoned
	// Revoked says that the commit of Span failed, and that the client then reported a successful abort.
	Revoked
	// Poisoned says that the handler always rejects Span, so the consumer need not handle those records.
	Poisoned
	// DeadLettered says that the reference client has read one more copy of Span from the dead-letter topic, or the foreign
	// value Text if Span is empty.
	DeadLettered

	// Diverted says that Span is rightly in the dead-letter topic, because its store has kept failing. It counts as handled.
	Diverted
	// Delivered says that a handler of Actor was called with Span, or with the foreign value Text if Span is empty.
	Delivered
	// Handled says that the handler of Actor returned nil for Span.
	Handled
	// Rejected says that the handler of Actor returned an error for Span.
	Rejected
	// Collected says that the Delivered events from now on stand for a consumer's results, which the harness has read after they
	// were stored. Their Actor is the partition that has the result. They were stored after all that was delivered up to AsOf.
	Collected
	// Shuffled says that only the AsOf of the [Collected] events orders the results, because their source lists them in any order.
	Shuffled
	// Withdrawn says that the results of Span have disappeared, so those records are not handled after all.
	Withdrawn
	// Committed is an observation of the group's Offsets, appended after the broker has reported them.
	Committed
	// Resumed says that Actor joins an empty group whose committed offsets are Offsets.
	Resumed
	// Floor says that the group must never rewind to before Offsets or, if Offsets is nil, to before the latest
	// Committed event. It also covers the records with an earlier AckConfirmed event.
	Floor
	// Steady begins a period in which no record that was sent after the event AsOf has a reason to come again.
	Steady
	// HandledElsewhere says that a group member run by the harness has handled Span.
	HandledElsewhere
	// CommittedElsewhere says that a group member run by the harness has committed Span, so the client might never
	// fetch those records.
	CommittedElsewhere

	// CommitSent says that the links have seen the client commit the offset Offsets[0] of the partition Actor. Name is
	// [Tentative] or empty.
	CommitSent
	// CommitConfirmed says that the broker has accepted the commit of the event Ref.
	CommitConfirmed
	// Positioned says that the client has asked for the committed offset of the partition Actor, and has got Offsets[0].
	Positioned
	// Sought says that the client has moved by itself in the partition Actor, which was committed up to Offsets[0].
	Sought
	// AckSent says that the links have seen the client try to acknowledge Span, whatever the outcome.
	AckSent
	// AckConfirmed says that the broker has accepted the acknowledgement of Span before those records were due again.
	AckConfirmed
	// Redelivered says that the broker has chosen to deliver Span as often as it was handled.
	Redelivered

	// Read holds the topic's records in Partitions. They must include every record acknowledged up to the event AsOf.
	Read
	// PartitionsAdded says that the topic has grown, which moves keys to other partitions.
	PartitionsAdded
	// TopicDeleted says that all earlier records may have been deleted with their topic.
	TopicDeleted
	// Expired says that retention may have deleted all earlier records.
	Expired
	// Truncated says that the log may have lost all earlier records, and that later ones reuse their offsets.
	Truncated
	// Compacted says that compaction may have removed Span, so a read need not have it.
	Compacted
	// Discarded says that the broker has skipped Span and delivered later records, although no handler rejected it, or that a
	// fault has made the broker remove Span.
	Discarded
	// Excused says that the check Name has already judged Span, so later checks count its records as handled.
	Excused
	// OffsetsReset says that the offsets that were observed so far say nothing about later reads.
	OffsetsReset
	// Waived says that the check Name does not apply from now on, for the reason Text.
	Waived

	// Injected and Healed bracket the fault Name.
	Injected
	Healed
	// CommitsAtRisk says that a fault begins which may undo the group's commits.
	CommitsAtRisk
	// Started and Stopped bracket the life of the instance Actor of a service.
	Started
	Stopped
	// Outlived says that Span was reported as handled only after the instance Actor had stopped, which does not count.
	Outlived
	// Unflushed says that Span was reported as sent by an instance, and was stored only after that instance had stopped.
	Unflushed
	// Called says that Actor begins the call Name, such as "Flush" or "SIGTERM".
	Called
	// Returned ends the call or callback of the event Ref, with the error Text if it has one.
	Returned
	// Noted has the remark Text.
	Noted
	// Sampled has a Sample of the retries, the goroutines or the connections of the clients.
	Sampled

	// CheckPassed, CheckFailed and CheckWarned are the result of the check Name, with its error or claim in Text. Ref
	// is the Read event that the check's rule used, and AsOf the latest event that the rule saw. Both are zero for a
	// check without a rule, and Ref is zero for a rule about samples.
	CheckPassed
	CheckFailed
	CheckWarned
	// Concluded has the test's verdict in Name, and its reason in Text.
	Concluded
)

// Tentative is the Name of a [CommitSent] event whose confirmation does not show that the group has reached its offset.
// A transaction may still be aborted, and a RocketMQ pull may be held while later commits are stored.
const Tentative = "tentative"

var kindNames = [...]string{
	Sent: "sent", Acknowledged: "acknowledged", Failed: "failed", Aborted: "aborted", Abandoned: "abandoned", Revoked: "revoked",
	Delivered: "delivered", Handled: "handled", Rejected: "rejected", Committed: "committed", Resumed: "resumed", Floor: "floor",
	HandledElsewhere: "handled-elsewhere", CommittedElsewhere: "committed-elsewhere", Poisoned: "poisoned", DeadLettered: "dead-lettered",
	Collected: "collected", Shuffled: "shuffled", Withdrawn: "withdrawn", Diverted: "diverted",
	Steady: "steady", CommitSent: "commit-sent", CommitConfirmed: "commit-confirmed", Positioned: "positioned", Sought: "sought",
	AckSent: "ack-sent", AckConfirmed: "ack-confirmed", Redelivered: "redelivered",
	CommitsAtRisk: "commits-at-risk", Started: "started", Stopped: "stopped", Outlived: "outlived", Unflushed: "unflushed",
	Read: "read", PartitionsAdded: "partitions-added", TopicDeleted: "topic-deleted", Expired: "expired", Truncated: "truncated",
	Compacted: "compacted", Discarded: "discarded", Excused: "excused", OffsetsReset: "offsets-reset", Waived: "waived",
	Injected: "injected", Healed: "healed", Called: "called", Returned: "returned", Noted: "noted", Sampled: "sampled",
	CheckPassed: "check-passed", CheckFailed: "check-failed", CheckWarned: "check-warned", Concluded: "concluded",
}

func (k Kind) String() string {
	if k == 0 || int(k) >= len(kindNames) {
		return fmt.Sprintf("kind %d", k)
	}
	return kindNames[k]
}

// MarshalText returns the kind's name.
func (k Kind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// UnmarshalText rejects an unknown name, since ignoring an event could change a verdict.
func (k *Kind) UnmarshalText(name []byte) error {
	i := slices.Index(kindNames[:], string(name))
	if i < 1 {
		return fmt.Errorf("unknown kind of event %.40q", name)
	}
	*k = Kind(i)
	return nil
}

// Promises are the guarantees that the rules hold a client to. They do not change during a history.
type Promises struct {
	// Lenient is set only by [Load], for a history of an earlier release in which some checks only warned.
	Lenient bool `json:"-"`
	// Repeats allows duplicates in the topic, and any order within one call.
	Repeats bool `json:"repeats,omitempty"`
	// SharedOrder says that the callers from 1 on share one order: a record that was acknowledged before another was sent
	// is stored before it. Otherwise only the records of each caller are in order.
	SharedOrder bool `json:"shared_order,omitempty"`
	// Transactional says that each call is a transaction.
	Transactional bool `json:"transactional,omitempty"`
	// AnyOrder allows any order of delivery. Otherwise order is per partition, or per [Texts.OrderKey] with Keyed.
	AnyOrder bool `json:"any_order,omitempty"`
	Keyed    bool `json:"keyed,omitempty"`
	// RetriesInOrder says that this order also holds for a record whose handler has failed.
	RetriesInOrder bool `json:"retries_in_order,omitempty"`
	// Replays allows a restarted consumer to get committed records.
	Replays bool `json:"replays,omitempty"`
	// Reader says that the consumer has no group and keeps its own position, so each record comes once and in order.
	Reader bool `json:"reader,omitempty"`
	// Once says that each record comes once, also to a group.
	Once bool `json:"once,omitempty"`
	// AtLeastOnce judges a consumer only by its results. It may commit a record before handling it, and it has to handle
	// even a record that has left the topic.
	AtLeastOnce bool `json:"at_least_once,omitempty"`
	// Ledgers says that the offsets encode Pulsar positions (see [LedgerSize]).
	Ledgers bool `json:"ledgers,omitempty"`
	// Base is added to the ID of a record to get its value.
	Base int `json:"base,omitempty"`
}

// Value returns the value that is sent for a record. [State.Find] is its inverse.
func (p Promises) Value(id ID) string { return strconv.Itoa(p.Base + int(id)) }

// LedgerSize converts a Pulsar position to an offset: ledger ID * LedgerSize + entry ID.
const LedgerSize = 1_000_000

// Position returns an offset as the broker's own tools show it.
func (p Promises) Position(offset int64) string {
	if p.Ledgers && offset > 0 {
		return fmt.Sprintf("ledger %d, entry %d", offset/LedgerSize, offset%LedgerSize)
	}
	return fmt.Sprint("offset ", offset)
}
