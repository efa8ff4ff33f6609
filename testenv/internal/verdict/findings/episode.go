package findings

import (
	"cmp"
	"errors"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/sweep"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Episode describes how a client bug appears in episodes, which are generated sequences of calls and faults.
type Episode struct {
	// Schedule reproduces the bug with the library's adapter, and faultgate controls replays it. It is empty if only
	// random episodes have shown the bug.
	Schedule string
	// Broker is the broker's version. Empty means the default version.
	Broker string
	// Fails lists the client versions that showed the bug, and Passes the versions that passed the schedule.
	Fails, Passes []string
	// Rare marks a race that all replays of one run may miss.
	Rare bool
	// Failures lists the failures that the bug explains. Keep them narrow, because explorations tolerate them while the
	// bug is unfixed.
	Failures []Failure
	// Expected states the correct behavior in a sentence, and Stack is an excerpt from a real run. An export needs both
	// for a crash, which has no check. It also needs Expected if the first check's text does not state that behavior.
	Expected, Stack string
	// Rate says in a sentence how often the exported test has failed. It is empty unless that was measured.
	Rate string
}

// Failure is a pattern that matches failed episodes.
type Failure struct {
	// Checks lists the IDs of the checks that may fail.
	Checks []string
	// Crash is set, and Checks is empty, if the bug ends the process. Such a failure is never tolerated.
	Crash bool
	// Cause and Schedule are regular expressions that match part of the failure's printed cause and schedule. A leading
	// ^ anchors the whole expression. An empty expression matches anything.
	Cause, Schedule string
}

// Pattern returns the regular expression for "CAUSE: SCHEDULE".
func (f Failure) Pattern() string {
	part := func(expression, other string) string {
		if rest, anchored := strings.CutPrefix(expression, "^"); anchored {
			return "(" + rest + ")" + other
		}
		if expression == "" {
			return other
		}
		return other + "(" + expression + ")" + other
	}
	return "^" + part(f.Cause, ".*") + ": " + part(f.Schedule, `\S*`) + "$"
}

// Checks returns the IDs of the checks that the bug may fail.
func (e *Episode) Checks() (checks []string) {
	for _, failure := range e.Failures {
		checks = append(checks, failure.Checks...)
	}
	return checks
}

// Explains reports whether a failed check of a schedule is one of the bug's failures.
func (e *Episode) Explains(failed evidence.FailedCheck, plan string) bool {
	return slices.ContainsFunc(e.Failures, func(f Failure) bool {
		cause := failed.Observed
		sameCheck := slices.Contains(f.Checks, failed.Check)
		if f.Crash {
			cause = failed.Reason
			sameCheck = failed.Check == evidence.ScenarioCheck
		}
		matches, _ := regexp.MatchString(f.Pattern(), strings.Join(strings.Fields(cause), " ")+": "+plan) // Loading validated it.
		return sameCheck && matches
	})
}

// Exploration returns the name of the case that runs the client's episodes.
func (p *Product) Exploration() string {
	l, _ := library.Of(p.Module)
	return path.Join(cmp.Or(l.Package, l.Broker+"test"), sweep.Explore, p.Name)
}

func (e *Episode) asCase(p *Product) Case {
	c := Case{Name: path.Join(p.Exploration(), e.Schedule), Client: p.Module}
	for _, v := range e.Fails {
		c.KnownBad = append(c.KnownBad, evidence.Combination{Client: v, Broker: e.Broker, Sometimes: e.Rare})
	}
	for _, v := range e.Passes {
		c.KnownGood = append(c.KnownGood, evidence.Combination{Client: v, Broker: e.Broker})
	}
	return c
}

func (e *Episode) validate() error {
	lacksFails := e.Schedule != "" && len(e.Fails) == 0
	lacksSchedule := e.Schedule == "" && len(e.Passes) > 0
	if len(e.Failures) == 0 || lacksFails || lacksSchedule {
		return errors.New("its episode needs failures, a schedule needs fails, and passes needs a schedule")
	}
	if e.Schedule != "" {
		if _, err := schedule.Parse(e.Schedule); err != nil {
			return err
		}
	}
	for _, f := range e.Failures {
		if f.Crash == (len(f.Checks) > 0) || f.Cause+f.Schedule == "" {
			return errors.New("a failure needs either checks or crash, and a cause or a schedule")
		}
		if _, err := regexp.Compile(f.Pattern()); err != nil {
			return err
		}
	}
	return nil
}
