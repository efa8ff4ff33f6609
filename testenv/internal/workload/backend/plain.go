package backend

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// plain is a topic without any feature of a particular broker. Each broker's topic embeds it, and replaces what it has.
type plain struct {
	store.Log
	Config
	owners *hooks.Owners
}

func (t *plain) tally() *tally.Tally { return t.owners.Leases.Tally() }

func (t *plain) scaled(w waits.Wait) time.Duration { return t.owners.Settings.Scaled(time.Duration(w)) }

func (t *plain) Traits() Traits {
	return Traits{
		Promises: t.Promises(), Partitions: t.Partitions, Recovery: waits.Wait(check.ConsumerLimit),
		DeadLetterTopic: t.Name + "-" + t.Group + "-DLQ",
	}
}

func (t *plain) AppendAt(ctx context.Context, partition int, values []string) ([]int64, error) {
	return nil, t.Append(ctx, partition, values)
}

func (t *plain) Source(int) tally.Source { return tally.Source{Group: t.Group, Topic: t.Name} }

func (t *plain) Describe(_ context.Context, since time.Time) (Group, error) {
	return t.groupOf(0, tally.Source{Group: t.Group}, since), nil
}

// groupOf returns a group for which the broker lists some consumers.
func (t *plain) groupOf(listed int, source tally.Source, since time.Time) Group {
	seen := t.tally().Membership(source, since)
	return Group{Joins: seen.Joins, Listed: listed, Members: listed, AtMost: listed, Size: max(1, listed, seen.Size)}
}

func (t *plain) Groups() []string { return t.tally().GroupsOf(t.Name) }

func (t *plain) HasMember(context.Context) bool { return slices.Contains(t.Groups(), t.Group) }

func (*plain) CreateDeadLetters(string, func(store.Encoding) store.Encoding) (DeadLetters, error) {
	return DeadLetters{}, errors.ErrUnsupported
}

func (*plain) Survey(context.Context, int, func(store.Record)) (reference.Layout, error) {
	return reference.Layout{}, errors.ErrUnsupported
}

func (*plain) RecordConfirmations(context.Context, func() (*check.Topic, error)) error { return nil }

func (*plain) NodeOf(context.Context, int) (*testenv.Broker, error) {
	return nil, errors.ErrUnsupported
}

func (*plain) Rejection() (testenv.Fault, bool)               { return testenv.Fault{}, false }
func (*plain) CanFailOver() bool                              { return false }
func (*plain) Sibling(string) store.Topic                     { return nil }
func (*plain) Watch(tally.Watcher)                            {}
func (*plain) Deliveries() Deliveries                         { return Deliveries{} }
func (*plain) Pulls(check.Placed) []tally.Pulled              { return nil }
func (*plain) ReadMode(context.Context) error                 { return nil }
func (*plain) Mode() Mode                                     { return Mode{} }
func (*plain) EvictDead()                                     {}
func (*plain) LeftOut(context.Context, int) ([]string, error) { return nil, nil }
func (*plain) OnRemoval(func(bool))                           {}
func (*plain) Nodes() (all, storing *testenv.Broker)          { return nil, nil }
func (*plain) Disturbances(context.Context) []Disturbance     { return nil }
func (*plain) HoldWrites(context.Context, *aim.Point) error   { return errors.ErrUnsupported }
