package conformance

import (
	"context"
	"regexp"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

// Client is the client under test, bound to the driver's topic and group.
type Client struct {
	// Produce and Consume are nil if the client lacks that part.
	Produce func() (send Send, stop func(), err error)
	Consume func(ctx context.Context, handle func(value string) error) error
	// Transact creates a transactional producer, always with the same ID. It is nil if the client has none.
	Transact func() (Transactions, error)
	// Release closes what outlives producers and consumers. It may be nil.
	Release func()
	// Tuning has the settings offered to the client. Nil means that its usual settings suit all claims.
	Tuning *Tuning
	// DurableCommits says that no fault makes the broker forget a commit.
	DurableCommits bool
	Promises
	Quirks
}

// Promises are the guarantees that a client is held to.
type Promises struct {
	// Strict makes some steps harder: see closesDuringSends and providesSuccessor.
	Strict bool
	// OneCaller forbids concurrent calls of Send, and OneMember a second consumer in the group.
	OneCaller, OneMember bool
	// IgnoresContext allows Send to outlast its context.
	IgnoresContext bool
	// Repeats allows duplicates in the topic, and any order within one call.
	Repeats bool
	// ReadCommitted says that the consumer skips aborted records.
	ReadCommitted bool
	// DeadLetters allows the consumer to commit a record after several errors of its handler.
	DeadLetters bool
	// Drains allows the consumer to work off its queue after Consume has returned.
	Drains bool
	// Replays allows redelivery of committed records to a restarted consumer.
	Replays bool
	// AnyOrder allows any order of delivery. Otherwise it is per partition, or per Key if that is set.
	AnyOrder bool
	Key      func(value string) string
	// RetriesInOrder says that this order also holds for a record whose handler has failed.
	RetriesInOrder bool
	// Reader says that the consumer has no group and keeps its own position.
	Reader bool
	// Ledgers says that the offsets are Pulsar's positions.
	Ledgers bool
}

// closesDuringSends reports whether a producer may be closed while calls are pending. Some libraries panic then.
func (p Promises) closesDuringSends() bool { return p.Strict && !p.IgnoresContext }

// providesSuccessor reports whether the client must create a producer after closing one during an outage, when the
// broker may still hold the old producer's name.
func (p Promises) providesSuccessor() bool { return p.Strict }

func (p Promises) ofRecords(transactional bool) history.Promises {
	return history.Promises{
		Repeats: p.Repeats, Transactional: transactional, AnyOrder: p.AnyOrder, Keyed: p.Key != nil,
		RetriesInOrder: p.RetriesInOrder, Replays: p.Replays, Reader: p.Reader, Ledgers: p.Ledgers,
	}
}

// Quirks are the known traits of a broker's client libraries that a check allows for. The zero value has none.
type Quirks struct {
	// Limits raises the time limits of checks, by ID, for a library with fixed timers.
	Limits map[string]time.Duration
	// LeaksOnlyOnRestarts confines the goroutine check to the claim "repeated-restarts".
	LeaksOnlyOnRestarts bool
	// Lingers is the name suffix of an entry function whose goroutines end only when a timer expires. Only the claim
	// "repeated-restarts" checks those goroutines.
	Lingers string
	// LeaksByChance matches the functions that one instance may leave running.
	LeaksByChance *regexp.Regexp
}
