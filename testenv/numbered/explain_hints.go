package numbered

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// This file has the hints that take the place of a declaration which would hide a bug.

// fencedIDs maps the errors with which a broker shuts out one of two clients to the ID that they share.
var fencedIDs = map[string]string{
	"FENCED_INSTANCE_ID": "group.instance.id", "PRODUCER_FENCED": "transactional.id", "INVALID_PRODUCER_EPOCH": "transactional.id",
}

// findRecurring returns the first error that meets a condition, and has kept occurring since the latest fault.
func (ex *explainer) findRecurring(meets func(tally.Errors) bool) (_ tally.Errors, found bool) {
	const often = 3 // A fault can cause a few errors after its end.
	requests, window := ex.owners.Judge.Requests()
	i := slices.IndexFunc(requests.Errors, func(e tally.Errors) bool {
		return meets(e) && e.Since(window.Ended.Add(ex.scaled(waits.Settle))).Count() >= often
	})
	if i < 0 {
		return tally.Errors{}, false
	}
	return requests.Errors[i], true
}

// adviseOnFencing returns the hint for members that keep fencing each other, or "".
func (ex *explainer) adviseOnFencing() string {
	e, found := ex.findRecurring(func(e tally.Errors) bool { return fencedIDs[e.Code.Name] != "" })
	const format = "%s keeps getting %s, as it does if two clients fence each other: give each instance its own %s"
	return seq.When(found, fmt.Sprintf(format, e.Kind.Name, e.Code.Name, fencedIDs[e.Code.Name]))
}

// adviseOnGroups returns the hint for a topic that several groups have read, or "".
func (ex *explainer) adviseOnGroups() string {
	groups := seq.Distinct(ex.backend.Groups())
	groups = slices.DeleteFunc(groups, func(name string) bool { return name == "" })
	if len(groups) < 2 {
		return ""
	}
	const format = "the groups %q and %q have both read the topic, and each gets every message: if they do the same work, use one group"
	return fmt.Sprintf(format, groups[0], groups[1])
}

// adviseOnRepeats returns the hint of a failed check. If the links show why a consumer repeats messages, it says that in place of
// the check's own hint.
func (ex *explainer) adviseOnRepeats(c check.Check) string {
	if !slices.Contains([]string{check.ConsumerDeliversOnce.ID, check.ConsumerNoRewind.ID, check.ConsumerNoReplay.ID}, c.ID) {
		return c.Hint
	}
	e, found := ex.findRecurring(func(e tally.Errors) bool { return e.Kind.Role == tally.Acknowledge })
	ofCommits := seq.When(found, fmt.Sprintf("%s keeps getting %s, and a message without a commit comes again", e.Kind.Name, e.Code.Name))
	return cmp.Or(ex.adviseOnFencing(), ex.adviseOnGroups(), ofCommits, c.Hint)
}
