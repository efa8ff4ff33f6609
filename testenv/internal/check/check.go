// Package check is the registry of the checks that cases, claims, trials and episodes apply to a client.
//
// Each check is registered with define. A check of the records, the retries, the goroutines or the connections also has a
// rule: a pure function of a [View], which is a history and one read of the topic. Rules never act and never look at a
// clock, so [Rejudge] reaches the same verdict from a saved history. Checks without a rule observe something else, such as
// a call that hangs; the history then has only their result.
package check

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Level says what a failure of a check means.
type Level int

const (
	// Required checks fail any client.
	Required Level = iota
	// Advisory checks always warn, because a correct client may be configured to fail them.
	Advisory
)

func (l Level) String() string { return [...]string{"required", "advisory"}[l] }

// Stage says when every run automatically applies a check's rule.
type Stage int

const (
	// OnRequest checks are applied only by the steps that name them.
	OnRequest Stage = iota
	// Stored checks are applied when the producer has stopped and the topic has been read back.
	Stored
	// Consumed checks are applied when the consumer has had time to handle and commit the stored records.
	Consumed
)

// Check is one property that a client must have. A step may vary its copy with [Check.Saying], [Check.Within] and
// [Check.At].
type Check struct {
	// ID has the form "component/check". KnownBad entries and reports use it.
	ID    string
	Level Level
	// Text states the property in messages.
	Text string
	// Doc is the check's entry in docs/reference/checks.md, in Markdown.
	Doc string
	// Limit is how long a wait may go without progress. It is zero for a check that does not wait.
	Limit time.Duration
	// Symptom is how the check fails. Empty means a stall for a wait, and a violation otherwise.
	Symptom evidence.Symptom
	// Needs lists the components and checks whose failure explains a failure of this one.
	Needs []string
	// Hint names the setting that may explain a failure, or is empty.
	Hint string
	// Act states the client's own misbehavior that a failure proves, such as a call that hangs. It is empty if the
	// broker contributes to the outcome.
	Act string

	// Rule returns the records that violate the check. For a wait, those are the records that it still waits for.
	Rule func(*View) []Violation
	// OfSamples says that the rule reads [history.Samples], and no topic.
	OfSamples bool
	// Heading precedes the violating records in the error. Empty means "it is not true of the records with these
	// values".
	Heading string
	// Stage says when every run applies the rule. Zero means only on request.
	Stage Stage
	// When reports whether the rule applies at its stage. Nil means always.
	When func(*View) bool
}

var registry []Check

// define registers a check. A stage applies its rules in the order of definition.
func define(c Check) Check {
	if _, taken := Find(c.ID); taken {
		panic("check: " + c.ID + " is defined twice")
	}
	registry = append(registry, c)
	return c
}

// All returns the registry, sorted by ID.
func All() []Check {
	return slices.SortedFunc(slices.Values(registry), func(a, b Check) int { return strings.Compare(a.ID, b.ID) })
}

// Find returns the check with an ID.
func Find(id string) (Check, bool) {
	i := slices.IndexFunc(registry, func(c Check) bool { return c.ID == id })
	if i < 0 {
		return Check{}, false
	}
	return registry[i], true
}

// Saying returns a copy of the check with another text.
func (c Check) Saying(text string) Check {
	c.Text = text
	return c
}

// Within returns a copy of the check with another limit.
func (c Check) Within(limit time.Duration) Check {
	c.Limit = limit
	return c
}

// At returns a copy of the check with another level.
func (c Check) At(level Level) Check {
	c.Level = level
	return c
}

// String returns the text with the level and the limit.
func (c Check) String() string {
	if c.Limit == 0 {
		return fmt.Sprintf("%s (%v)", c.Text, c.Level)
	}
	return fmt.Sprintf("%s (%v, %v)", c.Text, c.Level, c.Limit)
}

// Warns reports whether a failure is only a warning.
func (c Check) Warns() bool { return c.Level == Advisory }
