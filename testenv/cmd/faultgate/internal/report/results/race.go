package results

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// The check ID and the reason kind of a data race.
const (
	raceCheck                     = "client/no-data-race"
	dataRace  evidence.ReasonKind = "data-race"
)

// firstRace holds the two memory accesses of the race detector's first report. They name the code at fault, but are
// printed too early to be among a test's last lines.
type firstRace struct {
	lines    []string
	complete bool
	// failed reports whether package testing has failed the test for a race, whichever test printed it.
	failed bool
}

func (r *firstRace) read(line string) {
	switch {
	case strings.HasSuffix(line, ": race detected during execution of test"):
		r.failed = true
	case r.complete, len(r.lines) == 0 && line != "WARNING: DATA RACE":
	case strings.HasPrefix(line, "Goroutine "), len(r.lines) == 2*tailLines:
		r.complete = true
	default:
		r.lines = append(r.lines, line)
	}
}

// before returns the accesses of the race, if any, followed by last.
func (r *firstRace) before(last []string) []string {
	if !r.complete {
		return last
	}
	return slices.Concat(r.lines, []string{"..."}, last)
}

// raceOf returns the race that has failed a test, or nil. go test assigns a report to whichever test logged last.
func (c *Collector) raceOf(t *test) *firstRace {
	if !t.race.failed || t.result == passed || t.result == skipped { // Such a test has only printed the words.
		return nil
	}
	if t.race.complete {
		return &t.race
	}
	for _, other := range slices.Backward(c.order) {
		if other.pkg == t.pkg && other.race.complete {
			return &other.race
		}
	}
	return nil
}

// access is one of the two memory accesses of a race, at its innermost frame outside the standard library.
type access struct {
	kind, function, position string
	// found reports whether there is such a frame.
	found bool
}

func (a access) String() string {
	return fmt.Sprintf("%s in %s (%s)", a.kind, path.Base(a.function), a.position)
}

func (a access) inHarness() bool {
	return strings.HasPrefix(a.function, "github.com/brokerfault/brokerfault/testenv")
}

var (
	accessLine   = regexp.MustCompile(`(?i)^(?:previous )?((?:atomic )?(?:read|write)) at 0x`)
	positionLine = regexp.MustCompile(`^\s+(\S.*:\d+)(?: \+0x[0-9a-f]+)?$`)
)

func (r *firstRace) accesses() (found []access) {
	for i, line := range r.lines {
		if m := accessLine.FindStringSubmatch(line); m != nil {
			found = append(found, access{kind: strings.ToLower(m[1]), function: "an unknown function", position: "no stack"})
		}
		if m := positionLine.FindStringSubmatch(line); m != nil && len(found) > 0 && !found[len(found)-1].found {
			a := &found[len(found)-1]
			a.function = strings.TrimSuffix(strings.TrimSpace(r.lines[i-1]), "()")
			a.position = path.Base(m[1])
			a.found = !inStandardLibrary(a.function, m[1])
		}
	}
	return found
}

// excerptFrames is how much of each stack a report shows, so that a race fits a screen.
const excerptFrames = 3

// excerpt returns the innermost frames of both accesses. A frame has two lines.
func (r *firstRace) excerpt() string {
	var lines []string
	for i, line := range r.lines {
		if accessLine.MatchString(line) {
			stack := r.lines[i:min(i+1+2*excerptFrames, len(r.lines))]
			if end := slices.Index(stack, ""); end >= 0 {
				stack = stack[:end]
			}
			lines = append(lines, stack...)
		}
	}
	return strings.Join(lines, "\n")
}

// judge records the race in the cell of the test that it failed.
func (r *firstRace) judge(cell *Cell) {
	accesses := r.accesses()
	observed := cmp.Or(strings.Join(seq.Map(accesses, access.String), " and "), "see the output")
	cell.Output = r.excerpt()
	switch {
	case strings.Contains(cell.Replay, "go test -run"):
		cell.Replay = strings.Replace(cell.Replay, "go test -run", "go test -race -run", 1)
	case strings.Contains(cell.Replay, " -- -tags "):
		cell.Replay += " -race"
	case cell.Replay != "":
		cell.Replay += " -- -race"
	}
	if len(accesses) > 0 && seq.All(accesses, access.inHarness) {
		if len(cell.FailedChecks) == 0 {
			cell.Verdict = evidence.Environment
			cell.AtFault = ""
			cell.ReasonKind = evidence.NoVerdict
			cell.Reason = "a data race in testenv: " + observed
		}
		return
	}
	if cell.ReasonKind == evidence.Asserted { // Package testing reports a race as a failed assertion.
		cell.FailedChecks = slices.DeleteFunc(cell.FailedChecks, func(f evidence.FailedCheck) bool {
			return f.Check == evidence.ScenarioCheck
		})
	}
	cell.Verdict = evidence.NotRecovered
	cell.AtFault = evidence.Client
	cell.ReasonKind = dataRace
	cell.Reason = "data race: " + observed
	cell.RecoveryMS = nil
	cell.FailedChecks = append(cell.FailedChecks, evidence.FailedCheck{
		Check: raceCheck, Symptom: evidence.Violation, Reason: cell.Reason, Observed: observed,
	})
}
