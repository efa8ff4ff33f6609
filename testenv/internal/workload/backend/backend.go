// Package backend gives a numbered topic one vocabulary for all brokers. Each broker's file says what its reference client and
// its frames show of a topic and a group, and how its faults reach them. The users of a [Topic] never ask which broker it is.
package backend

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/clientcall"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// Topic is a topic and its group. Its methods may be called concurrently.
type Topic interface {
	store.Log
	Traits() Traits
	// AppendAt is like Append, and returns the offsets of the stored values as far as the broker reports them.
	AppendAt(ctx context.Context, partition int, values []string) (offsets []int64, err error)
	// Sibling returns another topic of the same broker and format, which a consumer may use for its retries, or nil.
	Sibling(name string) store.Topic
	// CreateDeadLetters creates the topic for dead letters. It reads them in the format that reformat returns for the topic's own.
	CreateDeadLetters(name string, reformat func(store.Encoding) store.Encoding) (DeadLetters, error)

	// Source returns the name by which the links know a partition.
	Source(partition int) tally.Source
	// Watch passes each commit, position and seek of the group to note, with the number of its partition.
	Watch(note tally.Watcher)
	// Deliveries returns what the links have seen of the messages that the broker has chosen for the group.
	Deliveries() Deliveries
	// Pulls returns the deliveries of a message and of its copies, if the broker keeps a retry topic for the group.
	Pulls(check.Placed) []tally.Pulled
	// RecordConfirmations appends a [history.AckConfirmed] for each message whose acknowledgement the broker has to keep, although
	// the group's position may not cover it. It calls read only if it needs the offsets of the messages.
	RecordConfirmations(ctx context.Context, read func() (*check.Topic, error)) error

	// Describe describes the group. With an error, the result still has what the links have seen since a time.
	Describe(ctx context.Context, since time.Time) (Group, error)
	// Groups returns all groups that the links have seen read the topic.
	Groups() []string
	// HasMember reports whether a client has joined the group.
	HasMember(ctx context.Context) bool
	// ReadMode asks the broker how the group consumes, where TLS may hide that from the links. Mode includes all such readings.
	ReadMode(ctx context.Context) error
	Mode() Mode
	// EvictDead removes the members that an ended process has left in the group, if the broker does not.
	EvictDead()

	// Survey reads a partition with its gaps. It needs [Traits.Compacts].
	Survey(ctx context.Context, partition int, read func(store.Record)) (reference.Layout, error)
	// LeftOut returns the values of a partition that a consumer with [Mode.ReadsCompacted] does not get.
	LeftOut(ctx context.Context, partition int) ([]string, error)
	// OnRemoval calls note whenever a fault has removed messages: by their age, or by discarding a part of the log.
	OnRemoval(note func(isExpiry bool))

	// Nodes returns all nodes, and those of them that store messages and that a client is expected to outlive.
	Nodes() (all, storing *testenv.Broker)
	// Disturbances returns the faults that make a running consumer give up its partitions.
	Disturbances(ctx context.Context) []Disturbance
	// Rejection returns a fault that fails one send with an error that no client retries, and reports whether there is one. A
	// broker needs none if its clients have timeouts by default, so that other faults make their sends fail.
	Rejection() (testenv.Fault, bool)
	// CanFailOver reports whether the cluster has a node to take over from the one that NodeOf returns for a partition.
	CanFailOver() bool
	NodeOf(ctx context.Context, partition int) (*testenv.Broker, error)
	// HoldWrites passes the clients' writes to the topic through a point.
	HoldWrites(ctx context.Context, p *aim.Point) error
}

// Traits are the ways in which brokers differ for a check. They do not change.
type Traits struct {
	store.Promises
	Partitions int
	// Recovery is how long a consumer with its client's default settings may handle no waiting message after a fault.
	Recovery waits.Wait
	// Fetches says that the links follow the offsets that a consumer asks for, unless the broker hides delivered messages.
	Fetches bool
	// Pushes says that the broker sends messages to a subscription unasked, and does not respond to most acknowledgements.
	Pushes bool
	// RunsAhead says that a group whose delivered messages are hidden has a position beyond its acknowledgements.
	RunsAhead bool
	// Rebalances says that each new member interrupts the others.
	Rebalances bool
	// HashesKeys says that a producer has to keep each key in one partition.
	HashesKeys bool
	// SendsSingly says that the producers have no buffer, and make a request for each message.
	SendsSingly bool
	// Compacts says that compaction can remove messages, and HasReplicas that each replica may have compacted others.
	Compacts, HasReplicas bool
	// DeadLetterTopic is the usual name of the topic for dead letters. MovesDeadLetters says that the broker retries messages
	// and moves them there itself, after [MaxRetries], and notes their topic.
	DeadLetterTopic  string
	MovesDeadLetters bool
}

// Group is what the broker and the links show of a consumer group.
type Group struct {
	// Joins is [tally.Membership.Joins].
	Joins tally.Series
	// Listed counts the consumers that the broker reports, which include those that are not the case's. If it reports none of any
	// group, the links give Members a lower bound and AtMost an upper one. Otherwise all three are equal.
	Listed, Members, AtMost int
	// Size is the most members that the group is known to have had, and at least one.
	Size          int
	IsRebalancing bool
}

// Mode is how a group consumes.
type Mode struct {
	// Unordered is why the broker does not guarantee the order of its deliveries, or "".
	Unordered string
	// ReadsCompacted says that it gets only the latest message of each key, and IsUnseen that the links cannot tell.
	ReadsCompacted, IsUnseen bool
}

// DeadLetters is a topic for dead letters.
type DeadLetters struct {
	store.Topic
	Partitions int
	// LacksOrigin is set once a dead letter was read that should have named its topic, and does not.
	LacksOrigin *atomic.Bool
}

// Disturbance is a fault of a group. WhileBusy says that it shows more if the consumer is holding a message.
type Disturbance struct {
	Name      string
	Fault     testenv.Fault
	WhileBusy bool
}

// Config describes a topic that exists.
type Config struct {
	Env *testenv.Env
	// Broker is a *testenv.Kafka, *testenv.Pulsar or *testenv.RocketMQ. It is needed only for the faults and the dead letters.
	Broker      any
	Name, Group string
	Partitions  int
	// HasKeys says that the messages have keys.
	HasKeys bool
	Form    clientcall.Form
	History *history.History
}

// Create creates a topic, and returns the number of its partitions on all nodes. packs allows several messages of a backlog to
// share one entry, so that they have the same key and headers, and are delivered again together.
func Create(env *testenv.Env, broker any, spec store.Spec, packs bool) (_ store.Log, partitions int, _ error) {
	if r, is := broker.(*testenv.RocketMQ); is {
		return store.CreateRocketMQ(env, r, spec)
	}
	partitions = max(1, spec.Partitions)
	if spec.FIFO {
		return nil, 0, errors.New("only RocketMQ takes Spec.FIFO: on other brokers, order is checked unless Spec.AnyOrder is set")
	}
	if strings.HasPrefix(spec.Name, "non-persistent://") {
		return nil, 0, fmt.Errorf("%q is not persistent, and the checks have to read its messages back: use a persistent topic", spec.Name)
	}
	if p, is := broker.(*testenv.Pulsar); is {
		s, err := store.CreatePulsar(env, p, spec)
		s.PacksBacklogs = packs
		return s, partitions, err
	}
	k := broker.(*testenv.Kafka)
	if spec.Headers != nil && k.Before(0, 11) {
		return nil, 0, fmt.Errorf("Spec.Headers needs Kafka 0.11 or later, and the broker is %s", k.Version())
	}
	s, err := store.CreateKafka(env, k, spec)
	return s, partitions, err
}

// Open returns the topic of a store. A store that is no broker's has a group of which nothing is known.
func Open(s store.Log, c Config) Topic {
	p := plain{Log: s, Config: c, owners: hooks.Of(c.Env)}
	switch s := s.(type) {
	case store.Kafka:
		return &kafkaTopic{plain: p, store: s}
	case store.Pulsar:
		return &pulsarTopic{plain: p, store: s}
	case store.RocketMQ:
		return &rocketMQTopic{plain: p, store: s, queues: cmp.Or(s.Queues, c.Partitions)}
	}
	return &p
}

// IsOnBroker reports whether a broker stores a topic.
func IsOnBroker(t Topic) bool {
	_, isPlain := t.(*plain)
	return !isPlain
}
