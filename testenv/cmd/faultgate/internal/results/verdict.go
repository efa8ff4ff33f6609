package results

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

const (
	// evidencePrefix begins the attributes that carry counts.
	evidencePrefix = "evidence."
	spentPrefix    = "spent_ms."
)

// Report returns the results so far. interrupted means that the run was stopped, so that the resulting failures prove
// nothing.
func (c *Collector) Report(interrupted bool) *Report {
	r := NewReport()
	r.Interrupted = interrupted
	r.BuildMS = c.built.Milliseconds()
	r.flagsRefused = c.flagsRefused()
	for _, t := range c.order {
		switch {
		case t.attrs["case"] != "":
			cell, bad := c.cell(t)
			r.Cells = append(r.Cells, cell)
			r.Environment = append(r.Environment, bad...)
		case t.name == "":
			c.packageEnd(r, t)
		case t.crash != nil, t.result == failed && !c.failedBelow(t.key):
			r.Failures = append(r.Failures, Failure{t.pkg, t.name, t.tail()})
		case t.result == "" && !c.unfinishedBelow(t.key) && !c.below(t.key, func(sub *test) bool { return sub.crash != nil }):
			r.Environment = append(r.Environment, Failure{t.pkg, t.name, t.tail()})
		case t.result == skipped:
			r.Unlisted = append(r.Unlisted, Failure{t.pkg, t.name, t.tail()})
		}
	}
	r.Failures = append(r.Failures, c.unattributed()...)
	if len(c.stray) > 0 && len(c.order) == 0 {
		r.Environment = append(r.Environment, Failure{Output: strings.Join(c.stray, "\n")})
	}
	slices.SortStableFunc(r.Cells, func(a, b Cell) int { return cmp.Compare(a.Case, b.Case) })
	return r
}

// packageEnd adds to the report any failure of a package that none of its tests explains.
func (c *Collector) packageEnd(r *Report, p *test) {
	if p.result == failed && p.failedBuild == "" && !p.ended {
		r.CutShort = append(r.CutShort, Failure{Package: p.pkg, Output: c.finalOutput(p)})
	}
	explainsFailure := func(t *test) bool { return t.pkg == p.pkg && t != p && (t.result == failed || t.result == "") }
	switch {
	case p.failedBuild != "":
		words := strings.Join(c.builds[p.failedBuild], "\n")
		f := Failure{Package: p.pkg, Output: cmp.Or(words, p.tail())}
		r.Environment = append(r.Environment, f)
		r.Uncompiled = append(r.Uncompiled, f)
	// If a test exits the process with code 0, go test assigns the package's result to that test.
	case (p.result == passed || p.result == "" && !r.Interrupted) && !p.ended:
		f := Failure{Package: p.pkg, Output: "its test binary exited before its tests had finished: " + c.finalOutput(p)}
		r.CutShort = append(r.CutShort, f)
		r.Environment = append(r.Environment, f)
	case p.result != failed:
	case slices.ContainsFunc(c.order, explainsFailure):
	case !p.ended && p.refused == "" || strings.HasPrefix(p.died, "signal: ") || r.Interrupted:
		r.Environment = append(r.Environment, Failure{Package: p.pkg, Output: p.tail()})
	default:
		r.Failures = append(r.Failures, Failure{Package: p.pkg, Output: p.tail()})
	}
}

// finalOutput returns the final output of a package's process, which go test may have assigned to the test that ended it.
func (c *Collector) finalOutput(p *test) string {
	for _, t := range c.order {
		if t.pkg == p.pkg && t != p && (t.died != "" || t.result == "") && t.tail() != "" {
			return t.tail()
		}
	}
	return p.tail()
}

func (c *Collector) failedBelow(k key) bool {
	return c.below(k, func(t *test) bool { return t.result == failed })
}

func (c *Collector) unfinishedBelow(k key) bool {
	return c.below(k, func(t *test) bool { return t.result == "" })
}

func (c *Collector) below(k key, is func(*test) bool) bool {
	return slices.ContainsFunc(c.order, func(t *test) bool {
		return t.pkg == k.pkg && strings.HasPrefix(t.name, k.name+"/") && is(t)
	})
}

// exitCause returns the line that explains why the test's process exited early. go test may assign a panic to any test of
// the package.
func (c *Collector) exitCause(t *test) string {
	if t.died != "" {
		return t.died
	}
	for _, other := range c.order {
		if other.pkg == t.pkg && other.died != "" {
			return other.died
		}
	}
	return ""
}

// cell returns the cell of a test with a case, and a failure for each invalid attribute.
func (c *Collector) cell(t *test) (Cell, []Failure) {
	cell := Cell{
		Case:          t.attrs["case"],
		Kind:          evidence.Kind(t.attrs[evidence.KindAttr]),
		Issue:         t.attrs["issue"],
		Package:       t.pkg,
		Test:          t.name,
		Client:        t.attrs["client"],
		ClientVersion: t.attrs["client_version"],
		BuiltOn:       t.attrs["built_on"],
		Broker:        t.attrs["broker"],
		BrokerVersion: t.attrs["broker_version"],
		Runtime:       t.attrs["runtime"],
		Verdict:       evidence.Verdict(t.attrs["verdict"]),
		AtFault:       evidence.Blame(t.attrs["at_fault"]),
		KnownBad:      t.attrs["known_bad"],
		Reason:        t.attrs["reason"],
		NoFault:       t.attrs["no_fault"] == "true",
		ReasonKind:    cmp.Or(evidence.ReasonKind(t.attrs["reason_kind"]), oldReasonKind(t.attrs["reason"])),
		FailedWait:    t.attrs["failed_wait"],
		Evidence:      map[string]int64{},
		SpentMS:       map[string]int64{},
		Artifacts:     t.artifacts,
		ElapsedMS:     int64(math.Round(t.elapsed * 1000)),
		Result:        cmp.Or(t.result, cutOff),
		Claim:         t.attrs["claim"],
		ClaimID:       t.attrs["claim_id"],
		Subject:       t.attrs["subject"],
		FixedIn:       t.attrs["fixed_in"],
		Helps:         t.attrs["helps"],
		Reported:      t.attrs["reported"],
		Sometimes:     t.attrs["sometimes"],
		listing: listing{
			knownBad:    t.attrs["known_bad_at"],
			knownGood:   t.attrs["known_good_at"],
			knownTrials: t.attrs["known_trials"],
			about:       evidence.About(t.attrs["about"]),
		},
		BrokerUpgradedTo: t.attrs["broker_upgraded_to"],
		ProxyVersion:     t.attrs["proxy_version"],
	}
	if t.attrs[evidence.ShortenedAttr] == "true" {
		cell.Partial = Shortened
	}
	var bad []Failure
	decode := func(name string, into any) {
		if v := t.attrs[name]; v != "" {
			if err := json.Unmarshal([]byte(v), into); err != nil {
				bad = append(bad, Failure{t.pkg, t.name, fmt.Sprintf("read the attribute %s: %v", name, err)})
			}
		}
	}
	decode("failed_checks", &cell.FailedChecks)
	decode("warnings", &cell.Warnings)
	decode(evidence.OmissionsAttr, &cell.Omissions)
	decode("recoveries", &cell.Recoveries)
	decode("details", &cell.Details)
	cell.updateCheckIDs()
	if err := json.Unmarshal([]byte("["+strings.Join(t.traits, ",")+"]"), &cell.Traits); err != nil {
		bad = append(bad, Failure{t.pkg, t.name, fmt.Sprintf("read the attribute %s: %v", evidence.TraitsAttr, err)})
	}
	cell.Traits = append([]evidence.Trait(nil), cell.Traits...) // An empty list becomes nil, as in a stored report.
	if t.result == failed || len(cell.Warnings) > 0 {
		cell.Replay = t.attrs["replay"]
	}
	if t.result == failed && (cell.ReasonKind == evidence.Asserted || len(cell.FailedChecks) > 0 && cell.EndedEarly()) {
		cell.Output = assertion(t.race.before(t.output))
	}
	number := func(name, value string) *int64 {
		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil {
			bad = append(bad, Failure{t.pkg, t.name, fmt.Sprintf("attribute %s is %q, which is not an integer", name, value)})
			return nil
		}
		return &n
	}
	if v := t.attrs["recovery_ms"]; v != "" {
		cell.RecoveryMS = number("recovery_ms", v)
	}
	if v := t.attrs["budget_ms"]; v != "" {
		cell.BudgetMS = number("budget_ms", v)
	}
	for k, v := range t.attrs {
		if name, is := strings.CutPrefix(k, evidencePrefix); is {
			if n := number(k, v); n != nil {
				cell.Evidence[name] = *n
			}
		}
		if name, is := strings.CutPrefix(k, spentPrefix); is {
			if n := number(k, v); n != nil {
				cell.SpentMS[name] = *n
			}
		}
	}
	switch cell.Verdict {
	case evidence.Recovered, evidence.NotRecovered, evidence.Environment, evidence.NotRun:
	case "":
		c.inferVerdict(&cell, t)
	default:
		bad = append(bad, Failure{t.pkg, t.name, fmt.Sprintf("attribute verdict is %q, which is not a verdict", cell.Verdict)})
		cell.Verdict = evidence.Environment
		cell.ReasonKind = evidence.NoVerdict
		cell.Reason = bad[len(bad)-1].Output
	}
	if race := c.raceOf(t); race != nil {
		race.judge(&cell)
	}
	if t.crash != nil {
		cell.Details.FaultsAtCrash = t.attrs["faults"]
		t.crash.judge(&cell, t.tail())
	}
	return cell, bad
}

// oldReasonKind recognizes the reasons that the first release of testenv reports without a kind. A tests module may
// still require that release, whose words cannot change.
func oldReasonKind(reason string) evidence.ReasonKind {
	switch {
	case reason == "an assertion of the test failed", reason == "an assertion failed before any fault was injected":
		return evidence.Asserted
	case strings.HasPrefix(reason, "the test panicked at "):
		return evidence.Panicked
	}
	return ""
}

// logged matches the prefix of a line that a test logged. timelineLine matches a line that testenv logged.
var logged = regexp.MustCompile(`^\s+\S+\.go:\d+: `)

var timelineLine = regexp.MustCompile(`^\s+\S+\.go:\d+: ( *\d+\.\d+s  |.* \[check \S+\]$)`)

// assertion returns the test's own output, without testenv's timeline.
func assertion(output []string) string {
	var own []string
	inTimeline := false
	for _, line := range output {
		if logged.MatchString(line) {
			inTimeline = timelineLine.MatchString(line)
		}
		if !inTimeline && !strings.HasPrefix(strings.TrimSpace(line), "--- FAIL") {
			own = append(own, line)
		}
	}
	return strings.TrimSpace(strings.Join(own, "\n"))
}

func (c *Collector) inferVerdict(cell *Cell, t *test) {
	cell.ReasonKind = evidence.NoVerdict
	switch {
	case t.result == skipped:
		cell.Verdict = evidence.NotRun
		cell.ReasonKind = evidence.Skipped
		cell.Reason = "the test was skipped"
	case t.result == passed:
		cell.Verdict = evidence.Environment
		cell.Reason = "the test passed without a verdict"
	case t.result == "":
		cell.Verdict = evidence.Environment
		cell.Reason = "the run was cut off: " + cmp.Or(c.exitCause(t), "the stream ended")
	case t.result == failed && strings.HasPrefix(t.died, "panic: test timed out"):
		cell.Verdict = evidence.Environment
		cell.Reason = "the run was cut off: " + t.died
	default:
		cell.Verdict = evidence.NotRecovered
		cell.AtFault = evidence.Unknown
		cell.Reason = "the test failed without a verdict"
	}
}
