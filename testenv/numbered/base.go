package numbered

import (
	"cmp"
	"context"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/backend"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/clientcall"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/report"
)

// base is what all parts of a topic know. It does not change once the topic is created.
type base struct {
	// name and groupName are [Topic.Name] and [Topic.Group].
	name, groupName string
	env             *testenv.Env
	owners          *hooks.Owners
	spec            Spec
	form            clientcall.Form
	// nodes selects all nodes of the broker.
	nodes   *lease.Selection
	backend backend.Topic
	traits  backend.Traits
	history *history.History
	// numberBase is [history.Promises.Base].
	numberBase int
	// wireNumber returns the number of a message as the service sees it.
	wireNumber func(history.ID) string
	// began is when the history began.
	began  time.Time
	report report.Reporter

	pace *pace
	limit
	phase
}

// position returns the latest reading of the group's position, or nil.
func (b *base) position() []int64 { return b.history.Query((*history.State).Committed) }

// noteOnce appends an event about a message, unless its record shows that the history has one.
func (b *base) noteOnce(kind history.Kind, id history.ID, isNoted func(*history.Record) bool) {
	if !b.history.Query(func(s *history.State) bool { return isNoted(s.Record(id)) }) {
		b.history.Append(history.Event{Kind: kind, Span: history.One(id)})
	}
}

// hidesAcknowledgements reports whether the group's position runs ahead of its acknowledgements, as with RocketMQ's
// proxy. The position of a Kafka share group does not, because it waits for the acknowledgements.
func (b *base) hidesAcknowledgements() bool { return b.traits.RunsAhead && b.backend.HidesDelivered() }

// isInstanceAway reports whether a fault of an instance is active. That instance may hold messages which others commit
// meanwhile, and may handle them on its return.
func (b *base) isInstanceAway() bool {
	return b.owners.Faults.Any(func(i *lifecycle.Injection) bool { return i.IsActive() && (i.Instance > 0 || i.PausesClient()) })
}

// implicitBudget returns the budget of a check that the case has not called itself.
func (b *base) implicitBudget() time.Duration {
	return cmp.Or(b.owners.Faults.Clock.LongestBudget(), b.scaled(check.ConsumerLimit))
}

// scaled returns a time limit as BROKERFAULT_SCALE extends it.
func (b *base) scaled[D ~int64](limit D) time.Duration {
	return b.owners.Settings.Scaled(time.Duration(limit))
}

// limited returns the context for a request of the reference client.
func (b *base) limited[D ~int64](limit D) (context.Context, context.CancelFunc) {
	return poll.WithTimeout(b.env.Context(), b.scaled(limit))
}

// noteWrite puts into the timeline what the reference client does to the topic. The format takes the topic's name.
func (b *base) noteWrite(format string) {
	b.report.T.Helper()
	b.env.Note("the reference client "+format, b.name)
}

// patience returns the limit of a wait for something that may take a session timeout, however soon the messages were handled.
func (b *base) patience(limit time.Duration) time.Duration {
	return max(limit, b.scaled(check.ConsumerLimit))
}

// find returns the message with a number, or zero if nobody sent it.
func (b *base) find(number string) history.ID {
	return b.history.Query(func(s *history.State) history.ID { return s.Find(number) })
}

// sentAt returns when a message was numbered.
func (b *base) sentAt(id history.ID) time.Time {
	call := b.history.Query(func(s *history.State) int { return s.Record(id).Call })
	return b.began.Add(b.history.Event(call).At)
}
