package gate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// CheckCount says how often a check failed with one symptom on each side.
type CheckCount struct {
	Check   string           `json:"check"`
	Symptom evidence.Symptom `json:"symptom,omitempty"`
	// Base and Head count the runs with this failure, BaseRuns and HeadRuns all runs with a verdict.
	Base     int `json:"base"`
	BaseRuns int `json:"base_runs"`
	Head     int `json:"head"`
	HeadRuns int `json:"head_runs"`

	// example is one of the failures: of head if it has any, and no consequence if there is such a one.
	example evidence.FailedCheck
	// baseAsBad counts the runs of base with this failure, or a worse one in the same check, and those that
	// another failure ended after fewer replays of a schedule than the head needed for this one.
	baseAsBad int
	// sometimes says that base is listed as failing this check in some runs.
	sometimes bool
	// shared says that a [SharedBug] can explain the failure.
	shared bool
}

func (n CheckCount) String() string {
	return fmt.Sprintf("%s: base %d of %d runs, head %d of %d", n.example.Label(), n.Base, n.BaseRuns, n.Head, n.HeadRuns)
}

// checks returns the failed checks and warnings of a run. If testenv recorded none, as for an assertion or in
// an older version, it derives one from the verdict.
func (c *Cell) checks() []evidence.FailedCheck {
	if len(c.FailedChecks) > 0 || !c.Fails() {
		return slices.Concat(c.FailedChecks, c.Warnings)
	}
	f := evidence.FailedCheck{
		Check: cmp.Or(evidence.CheckID(c.FailedWait), evidence.ScenarioCheck), Claim: c.FailedWait, Reason: c.Reason,
		Listed: c.Accepted() || c.KnownBad != "",
	}
	if c.ReasonKind == evidence.Panicked || c.ReasonKind == evidence.NoVerdict {
		f.Symptom = evidence.Panic
	}
	return append([]evidence.FailedCheck{f}, c.Warnings...)
}

// CheckLabels lists the recorded failed checks and warnings in one line.
func (c Cell) CheckLabels() string {
	var labels []string
	for _, f := range slices.Concat(c.FailedChecks, c.Warnings) {
		if !slices.Contains(labels, f.Label()) {
			labels = append(labels, f.Label())
		}
	}
	return strings.Join(labels, ", ")
}

func (c *Cell) has(is func(evidence.FailedCheck) bool) bool {
	return slices.ContainsFunc(c.checks(), is)
}

// endedEarly reports whether a failure kept the run from its remaining checks.
func (c *Cell) endedEarly() bool {
	return c.Fails() && len(c.FailedChecks) == 0 || c.has(func(f evidence.FailedCheck) bool { return f.Check == evidence.ScenarioCheck })
}

// listsSometimes reports whether the run's versions are listed as having this failure in some runs.
func (c *Cell) listsSometimes(f evidence.FailedCheck) bool {
	return c.Sometimes != "" && (c.Sometimes == f.Check || evidence.FailsAt(c.Sometimes, f.Claim, f.Reason)) ||
		c.has(func(own evidence.FailedCheck) bool { return own.Sometimes && sameFailure(own, f) })
}

// sameFailure compares check and symptom, or the claims if a testenv recorded no symptom.
func sameFailure(a, b evidence.FailedCheck) bool {
	if (a.Symptom == "" || b.Symptom == "") && a.Claim != "" {
		return a.Claim == b.Claim
	}
	return a.Check == b.Check && a.Symptom == b.Symptom
}

// countChecks returns a count for each distinct failure of either side.
func countChecks(base, head []*Cell) []CheckCount {
	var distinct []evidence.FailedCheck
	for run, c := range slices.Concat(head, base) {
		for _, f := range c.checks() {
			switch i := slices.IndexFunc(distinct, func(d evidence.FailedCheck) bool { return sameFailure(d, f) }); {
			case i < 0:
				distinct = append(distinct, f)
			case distinct[i].Follows != "" && run < len(head):
				distinct[i] = f
			}
		}
	}
	var counts []CheckCount
	for _, f := range distinct {
		same := func(c *Cell) bool { return c.has(func(g evidence.FailedCheck) bool { return sameFailure(f, g) }) }
		worse := func(g evidence.FailedCheck) bool {
			if f.Symptom == evidence.Panic && g.Symptom == evidence.Panic {
				return true // it ends whichever check happens to be waiting
			}
			return g.Check == f.Check && !f.Symptom.Conclusive() && (g.Symptom.Conclusive() || f.Follows != "")
		}
		needed := fewestReplays(head, same)
		counts = append(counts, CheckCount{
			Check: f.Check, Symptom: f.Symptom, example: f,
			Base: count(base, same), BaseRuns: len(base), Head: count(head, same), HeadRuns: len(head),
			baseAsBad: count(base, func(c *Cell) bool { return same(c) || c.has(worse) || len(c.checks()) > 0 && c.replays() < needed }),
			sometimes: slices.ContainsFunc(base, func(c *Cell) bool { return c.listsSometimes(f) }),
		})
	}
	return counts
}

func count[T any](items []T, is func(T) bool) int {
	n := 0
	for _, item := range items {
		if is(item) {
			n++
		}
	}
	return n
}

func all[T any](items []T, is func(T) bool) bool { return count(items, is) == len(items) }
