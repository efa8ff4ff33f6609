package numbered

import (
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// phantoms checks the values that are no message of the topic.
type phantoms struct {
	*base
	values     *values
	brokerView *brokerView
	linkView   *linkView
	results    *results
}

// withoutTombstones returns the unknown values, apart from the empty ones if the topic may be compacted.
func (ph *phantoms) withoutTombstones(unknown []check.Violation) []check.Violation {
	if len(unknown) == 0 || !ph.brokerView.mayCompact() && !ph.linkView.readsCompacted() {
		return unknown
	}
	empty := check.Unknown(ph.form.Value(nil))
	return seq.Filter(unknown, func(value check.Violation) bool { return value != empty })
}

// judgePhantoms checks that Handled has got only values that were sent, or that the topic has.
func (ph *phantoms) judgePhantoms(topic *check.Topic) {
	ph.report.T.Helper()
	c := check.ConsumerNoPhantoms
	c.Hint = ph.results.valueAdvice()
	if unknown := topic.Evaluate(c).Violations; len(unknown) == 0 || len(ph.withoutTombstones(unknown)) > 0 {
		ph.report.Judge(topic, c)
	}
}

// rejectUnknownHandled ends the case if Handled has got a value that is not in the topic.
func (ph *phantoms) rejectUnknownHandled(topic *check.Topic) {
	ph.report.T.Helper()
	if unknown := ph.withoutTombstones(topic.Evaluate(check.ConsumerNoPhantoms).Violations); len(unknown) > 0 {
		ph.owners.Reject("%s %s, which is no message of %q: %s", ph.results.reporter(), unknown[0], ph.name, ph.results.valueAdvice())
	}
}

// rejectUnknownStored ends the case if the topic has unknown values in place of all messages of the producer.
func (ph *phantoms) rejectUnknownStored(topic *check.Topic) {
	ph.report.T.Helper()
	unknown := ph.withoutTombstones(topic.Query(check.NeverSent))
	known := countStored(topic, func(p check.Placed) bool { return p.Caller != history.Reference })
	if len(unknown) > 0 && known == 0 {
		ph.owners.Reject("%q has the value %s, and none that Send or Next gave to the producer: send values unchanged, or %s",
			ph.name, unknown[0], ph.values.decodingAdvice())
	}
}

// considerUnreadableHandled adds to the error about unhandled messages that the handler has reported other values, which may be
// those messages.
func (ph *phantoms) considerUnreadableHandled(topic *check.Topic, err error) error {
	return ph.withUnreadable(err, ph.results.reporter(), topic.Evaluate(check.ConsumerNoPhantoms).Violations)
}

// considerUnreadableStored is the same for messages that are missing from the topic.
func (ph *phantoms) considerUnreadableStored(topic *check.Topic, err error) error {
	return ph.withUnreadable(err, "the topic has", topic.Query(check.NeverSent))
}

func (ph *phantoms) withUnreadable(err error, subject string, unknown []check.Violation) error {
	unknown = ph.withoutTombstones(unknown)
	if len(unknown) == 0 {
		return err
	}
	return fmt.Errorf("%w; %s %s that could not be read, the first: %v", err, subject, evidence.Plural(len(unknown), "value"), unknown[0])
}

func hasUnknownValues(s *history.State) bool { return len(s.Foreign) > 0 }
