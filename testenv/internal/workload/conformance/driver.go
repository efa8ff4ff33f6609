// Package conformance is the engine of the claims that all brokers share. It records, and then judges.
//
// A [Claim] is a row of steps. Steps drive the client through package workload, inject faults, and append what
// happens to a history, which is saved with the evidence. They never edit it: a deleted topic or a record that
// another member has handled is an event too. Each check is a row of package check. Its safety rules are pure
// functions of the history; its liveness checks go through the one wait in wait.go. Every claim ends with the
// checks in verify.go.
//
// A suite supplies a [Driver] for its broker and the [Client] under test. Package trial builds the sweep from
// the same steps, and package memory runs them without a broker, to test the engine.
package conformance

import (
	"context"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/workload"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// Driver is the harness's own client (the reference client) for one topic and one consumer group. It must bypass the
// fault proxies, so that a fault cannot hit it in place of the client under test, and wrongly count as effective.
type Driver interface {
	// The method Committed of a driver returns nil if commits cannot be observed, which skips their checks.
	store.Topic
	// Links returns the broker whose fault proxies the client under test uses.
	Links() *testenv.Broker
	// Size returns the initial number of partitions, and the number of records in the largest burst.
	Size() (partitions, burst int)
	// CreateTopic spreads the partitions over all brokers.
	CreateTopic(ctx context.Context, partitions int) error
	// Grow raises the number of partitions.
	Grow(ctx context.Context, partitions int) error
	// Evict removes all members, which saves waiting for their session timeout.
	Evict(ctx context.Context) error

	// Lose returns the fault that drops one kind of the client's frames and resets its connection.
	Lose(Frames) testenv.Fault
	// Lookups counts the client's requests that neither send, fetch nor commit records.
	Lookups() int
	// Ping returns when the broker has responded to a cheap request, or when that has failed.
	Ping(ctx context.Context)
}

type (
	// Send is the blocking call of a producer.
	Send = workload.Send
	// Transactions is the transactional API of a producer.
	Transactions = workload.Transactions
)

// Network injects faults into the proxies between client and broker, and counts their traffic.
type Network interface {
	Cut() testenv.Fault
	CutToBroker() testenv.Fault
	CutToClients() testenv.Fault
	Unreachable() testenv.Fault
	ResetConnections() testenv.Fault
	Latency(time.Duration) testenv.Fault
	BytesFromClients() int64
	ConnectionCounts() (made, open int)
}

// network is the [Network] of a real broker.
type network struct{ *testenv.Broker }

func (n network) BytesFromClients() int64 { return hooks.OfBroker(n.Broker).BytesFromClients() }

// Instruments are the means by which a run observes the client from outside.
type Instruments struct {
	Network
	// HeldSockets counts the sockets that the client has not closed, even if their connections have ended.
	HeldSockets func() int
	// CacheLookups makes the links respond to repeated lookups themselves, until stop is called.
	CacheLookups func() (stop func())
	// Profile returns a new goroutine profile, and Running the result of [monitor.Owner.RunningIn] for one.
	// Each returns once a second at most.
	Profile func() string
	Running func(monitor.Owner) map[string]string
}

func instrumentsOf(d Driver) Instruments {
	if s, ok := d.(Simulator); ok {
		return s.Instruments()
	}
	links := d.Links()
	return Instruments{
		Network:      network{links},
		HeldSockets:  func() int { return hooks.OfBroker(links).HeldSockets() },
		CacheLookups: func() func() { return hooks.OfBroker(links).CacheLookups() },
		Profile:      monitor.SharedProfile,
		Running:      func(o monitor.Owner) map[string]string { return o.RunningIn(monitor.SharedProfile()) },
	}
}

// A driver implements the optional interfaces below that apply to its broker. They decide which claims and checks it
// gets.
type (
	// Rebalancer is a driver that can keep its group from finishing a rebalance.
	Rebalancer interface {
		KeepRebalancing() testenv.Fault
	}
	// Namer detects a client that ignores the given topic or group name. Its errors have both names.
	Namer interface {
		// WrongTopic is called repeatedly while the client fails to start.
		WrongTopic() error
		// WrongGroup is called when the consumer has started.
		WrongGroup(ctx context.Context) error
	}
	// Witness checks the parts of the broker that the client needs and the reference client bypasses, to help assign
	// blame for a failure. An error of judge.Unexplained blames nobody.
	Witness interface {
		Witness(ctx context.Context) error
	}
	// Mover can take partitions away from their leaders.
	Mover interface {
		MoveLeaders(partitions int) testenv.Fault
	}
	// Refresher is the driver of a broker whose clients poll for new partitions.
	Refresher interface {
		// FailRefreshes returns the fault that fails those requests.
		FailRefreshes() testenv.Fault
	}
	// Discarder is a driver whose broker may discard a record that no handler has rejected.
	Discarder interface {
		// Discarded returns the values of those records.
		Discarded(ctx context.Context) ([]string, error)
	}
	// Transactor can append values in a transaction.
	Transactor interface {
		Transact(ctx context.Context, byPartition [][]string, commit bool) error
	}
	// Simulator is a driver without a real broker, so its Links method is not used.
	Simulator interface {
		Instruments() Instruments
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
