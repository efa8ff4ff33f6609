package numbered

import (
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// withoutTombstones returns the unknown values, apart from the empty ones if the topic may be compacted.
func (ex *explainer) withoutTombstones(unknown []check.Violation) []check.Violation {
	if len(unknown) == 0 || !ex.mayCompact() && !ex.backend.Mode().ReadsCompacted {
		return unknown
	}
	empty := check.Unknown(ex.form.Value(nil))
	return seq.Filter(unknown, func(value check.Violation) bool { return value != empty })
}

// judgePhantoms checks that Handled has got only values that were sent, or that the topic has.
func (ex *explainer) judgePhantoms(topic *check.Topic) {
	ex.report.T.Helper()
	c := check.ConsumerNoPhantoms
	c.Hint = ex.results.valueAdvice()
	if unknown := topic.Evaluate(c).Violations; len(unknown) == 0 || len(ex.withoutTombstones(unknown)) > 0 {
		ex.report.Judge(topic, c)
	}
}

// rejectUnknownHandled ends the case if Handled has got a value that is not in the topic.
func (ex *explainer) rejectUnknownHandled(topic *check.Topic) {
	ex.report.T.Helper()
	if unknown := ex.withoutTombstones(topic.Evaluate(check.ConsumerNoPhantoms).Violations); len(unknown) > 0 {
		ex.owners.Reject("%s %s, which is no message of %q: %s", ex.results.reporter(), unknown[0], ex.name, ex.results.valueAdvice())
	}
}

// rejectUnknownStored ends the case if the topic has unknown values in place of all messages of the producer.
func (ex *explainer) rejectUnknownStored(topic *check.Topic) {
	ex.report.T.Helper()
	unknown := ex.withoutTombstones(topic.Query(check.NeverSent))
	known := countStored(topic, func(p check.Placed) bool { return p.Caller != history.Reference })
	if len(unknown) > 0 && known == 0 {
		ex.owners.Reject("%q has the value %s, and none that Send or Next gave to the producer: send values unchanged, or %s",
			ex.name, unknown[0], ex.decodingAdvice())
	}
}

// considerUnreadableHandled adds to the error about unhandled messages that the handler has reported other values, which may be
// those messages.
func (ex *explainer) considerUnreadableHandled(topic *check.Topic, err error) error {
	return ex.withUnreadable(err, ex.results.reporter(), topic.Evaluate(check.ConsumerNoPhantoms).Violations)
}

// considerUnreadableStored is the same for messages that are missing from the topic.
func (ex *explainer) considerUnreadableStored(topic *check.Topic, err error) error {
	return ex.withUnreadable(err, "the topic has", topic.Query(check.NeverSent))
}

func (ex *explainer) withUnreadable(err error, subject string, unknown []check.Violation) error {
	unknown = ex.withoutTombstones(unknown)
	if len(unknown) == 0 {
		return err
	}
	return fmt.Errorf("%w; %s %s that could not be read, the first: %v", err, subject, evidence.Plural(len(unknown), "value"), unknown[0])
}

func hasUnknownValues(s *history.State) bool { return len(s.Foreign) > 0 }
