// Package conformance is the engine of the claims that all brokers share. One workload records one
// history, and one validator checks it. A claim is a row of steps in table.go; a suite supplies a
// [Driver] for its broker and the [Client] under test.
package conformance

import (
	"context"
	"regexp"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// Driver is the reference client for one topic and one consumer group. Its connections must bypass
// the links, so that it cannot absorb a fault or satisfy its proof.
type Driver interface {
	// Links returns the broker whose links the client under test uses.
	Links() *testenv.Broker
	// String names the topic and the group.
	String() string
	// Size returns the initial number of partitions, and the number of records in the largest burst.
	Size() (partitions, burst int)
	// CreateTopic spreads the partitions over all brokers.
	CreateTopic(ctx context.Context, partitions int) error
	// Append stores values in a partition. It is called concurrently.
	Append(ctx context.Context, partition int, values []string) error
	// Read returns the records of a partition, at least up to the value last. It omits aborted records.
	Read(ctx context.Context, partition int, last string) ([]Record, error)
}

// Record is a stored value. Offsets do not decrease within a partition.
type Record struct {
	Offset int64
	Value  string
	// Key is empty if the record has none, or if keys do not choose partitions.
	Key string
}

// A driver implements those of the following interfaces that apply to its broker. They decide which
// claims and checks it gets.
type (
	// Committer has groups with a committed position.
	Committer interface {
		// Committed returns, for each partition, the offset below which all records are committed.
		// It returns nil if commits cannot be observed, which skips their checks.
		Committed(ctx context.Context, partitions int) ([]int64, error)
	}
	// Coordinator has groups whose members divide the partitions.
	Coordinator interface {
		// Members returns the size of the group, including members that are still joining.
		Members(ctx context.Context) (int, error)
		// Evict removes all members, which saves waiting for their session timeout.
		Evict(ctx context.Context) error
	}
	// Churner has groups that another member can keep from finishing a rebalance.
	Churner interface {
		Coordinator
		Churn() testenv.Fault
	}
	// Namer finds out whether the client ignores the names that it is given. Its errors have both names.
	Namer interface {
		// WrongTopic is called repeatedly while the client fails to start.
		WrongTopic() error
		// WrongGroup is called when the consumer has started.
		WrongGroup(ctx context.Context) error
	}
	// Witness checks parts of the broker that the client needs and the reference client bypasses.
	Witness interface {
		Witness(ctx context.Context) error
	}
	// Interceptor sees the client's frames.
	Interceptor interface {
		// Lose returns the fault that drops one kind of frame and resets its connection.
		Lose(Frames) testenv.Fault
	}
	// Counter counts requests.
	Counter interface {
		// Lookups counts the requests that neither send, fetch nor commit records.
		Lookups() int
		// Ping returns when the broker has responded to a cheap request, or when that has failed.
		Ping(ctx context.Context)
	}
	// Mover can take partitions away from their leaders.
	Mover interface {
		MoveLeaders(partitions int) testenv.Fault
	}
	// Grower can raise the number of partitions.
	Grower interface {
		Grow(ctx context.Context, partitions int) error
	}
	// Refresher has clients that poll for new partitions.
	Refresher interface {
		Grower
		// FailRefreshes returns the fault that fails those requests.
		FailRefreshes() testenv.Fault
	}
	// Discarder has a broker that may give a record up although no delivery has reached the client.
	Discarder interface {
		// Discarded returns the values of those records.
		Discarded(ctx context.Context) ([]string, error)
	}
	// Transactor can append values in a transaction.
	Transactor interface {
		Transact(ctx context.Context, byPartition [][]string, commit bool) error
	}
)

// Frames is a kind of frame.
type Frames int

// The frames that acknowledge a send, deliver records, and commit them.
const (
	Acks Frames = iota
	Deliveries
	Commits
)

// Send returns nil once all values are acknowledged.
type Send = func(ctx context.Context, values ...string) error

// Client is the client under test, bound to the driver's topic and group.
type Client struct {
	// Produce and Consume are nil if the client lacks that part.
	Produce func() (send Send, stop func(), err error)
	Consume func(ctx context.Context, handle func(value string) error) error
	// Transact creates a transactional producer, always with the same ID. It is nil if the client has none.
	Transact func() (Transactions, error)
	// Release closes what outlives producers and consumers. It may be nil.
	Release func()
	// Tuning is the one that the client is offered. Nil says that its usual settings suit all claims.
	Tuning *Tuning
	// Patience raises the time limits of checks, by ID, for a library with fixed timers.
	Patience map[string]time.Duration
	// LeaksOnlyOnRestarts confines the goroutine check to the claim "repeated-restarts".
	LeaksOnlyOnRestarts bool
	// Lingers does the same for one entry function, by the end of its name, that ends with a timer. It may be empty.
	Lingers string
	// LeaksByChance matches the functions that one instance of a known library may leave running. It may be nil.
	LeaksByChance *regexp.Regexp
	// DurableCommits says that no fault makes the broker forget a commit.
	DurableCommits bool
	// LossHint names the setting with which a producer acknowledges too early. It may be empty.
	LossHint string
	// KnownBad has the client's entries for this claim.
	KnownBad []testenv.Combination
	Promises
}

// Promises are the guarantees that a client is held to.
type Promises struct {
	// Strict turns warnings into failures.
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
	// Replays allows a restarted consumer to get committed records.
	Replays bool
	// AnyOrder allows any order of delivery. Otherwise it is per partition, or per Key if that is set.
	AnyOrder bool
	Key      func(value string) string
	// RetriesInOrder says that this order also holds for a record whose handler has failed.
	RetriesInOrder bool
}
