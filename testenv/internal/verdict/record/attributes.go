package record

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/client/subject"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/logkinds"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// terse reports whether to shorten the test's output because a person reads it. Otherwise, as with go test -json or a
// wrapped test, every attribute and step is printed.
func (r *Record) terse() bool {
	v := flag.Lookup("test.v")
	return r.isDirect() && (v == nil || v.Value.String() != "test2json") && !r.settings.List
}

var terseAttrs = []string{"case", "verdict", "at_fault", "reason_kind", "reason"}

// Attr records an attribute of the test, whatever its content and length.
func (r *Record) Attr(key, value string) {
	if slices.Contains(proseAttrs, key) {
		value = r.Hide(value)
	}
	if !r.terse() || slices.Contains(terseAttrs, key) {
		evidence.Attrs(r.t.Name(), key, value, r.t.Attr)
	}
}

// AttrJSON records a value as an attribute.
func (r *Record) AttrJSON(key string, value any) {
	text, err := json.Marshal(value)
	if err != nil {
		r.t.Errorf("record the attribute %s: %v", key, err)
	}
	// Attr collapses consecutive spaces. They are escaped here, because the aligned columns of a failure need them.
	r.Attr(key, strings.ReplaceAll(r.hideInJSON(string(text)), "  ", ` \u0020`))
}

// AttrChecks records failed checks, with each text on one line.
func (r *Record) AttrChecks(key string, checks []evidence.FailedCheck) {
	if len(checks) > 0 {
		r.joinLines(checks)
		r.AttrJSON(key, checks)
	}
}

// joinLines hides the secrets first, because it changes their white space.
func (r *Record) joinLines(checks []evidence.FailedCheck) {
	for i := range checks {
		f := &checks[i]
		for _, text := range []*string{&f.Claim, &f.Reason, &f.Fault, &f.Expected, &f.Observed, &f.Responsible, &f.Hint} {
			*text = evidence.OneLine(r.Hide(*text))
		}
	}
}

// ReportSoFar records the failures of a case that continues, and for how long it has run.
func (r *Record) ReportSoFar(soFar evidence.SoFar) {
	r.joinLines(soFar.Failures)
	r.joinLines(soFar.Warnings)
	soFar.Reason = evidence.OneLine(r.Hide(soFar.Reason))
	start := r.leases.Spent()
	soFar.ScenarioMS = max(0, time.Since(r.began)-start.Preparing-start.Queueing-start.Starting).Milliseconds()
	r.AttrJSON(evidence.SoFarAttr, soFar)
}

// ReportCase records the attributes that identify the case.
func (r *Record) ReportCase() {
	r.Attr("case", r.c.Name)
	r.Attr(evidence.KindAttr, string(evidence.PlainCase))
	r.Attr("claim", r.c.Claim)
	if r.c.Issue != "" {
		r.Attr("issue", r.c.Issue)
	}
	r.ReportTested()
}

// ReportTested records the name and the version of the client. faultgate runs a case without a version for any library.
func (r *Record) ReportTested() {
	r.Attr("client", r.c.Tested().Module)
	r.Attr("client_version", seq.When(!r.c.IsUndecided(), r.c.Tested().Version()))
}

// List records the case's About, KnownBad and KnownGood for faultgate's catalogue of cases.
func (r *Record) List() {
	if r.c.About != "" {
		r.Attr("about", string(r.c.About))
	}
	r.AttrJSON("known_bad_at", r.c.KnownBad)
	r.AttrJSON("known_good_at", r.c.KnownGood)
}

// ReportClient logs the client's version and records the libraries that the client wraps.
func (r *Record) ReportClient() {
	r.t.Helper()
	suffix := ""
	if on := r.c.BuiltOn(); on != "" {
		r.Attr("built_on", on)
		suffix = ", built on " + on
	}
	r.Say("client", "%s %s%s", r.c.Tested().Module, r.c.Tested().Version(), suffix)
	if !hasComparedBuild.Swap(true) {
		if text := built.Differences(); text != "" {
			r.Say("client", "%s", text)
		}
	}
}

// ReportBuiltOn records the client libraries of a test that names none: an ordinary test, or the case of a program.
func (r *Record) ReportBuiltOn(libraries []pins.Dependency) {
	if len(libraries) > 0 {
		r.builtOn = seq.Distinct(append(r.builtOn, libraries...))
		r.Attr("built_on", subject.Describe(r.builtOn))
	}
}

// ReportProgram records the client libraries of an executable that the case starts. If the case names a library itself, it
// returns an error unless the program has the same version.
func (r *Record) ReportProgram(path string) error {
	libraries := built.ClientsOfProgram(path)
	if r.c.Tested().IsProgram {
		r.ReportBuiltOn(libraries)
	}
	return r.c.CheckProgram(libraries)
}

// ReportOrdinaryEnd records that the harness has ended an ordinary test, so that faultgate does not blame the tested code.
func (r *Record) ReportOrdinaryEnd(kind evidence.ReasonKind, reason string) {
	r.Attr("verdict", string(evidence.Environment))
	r.Attr("reason_kind", string(kind))
	r.Attr("reason", reason)
}

// hasComparedBuild keeps the tests of one binary from repeating how it differs from the build of faultgate.
var hasComparedBuild atomic.Bool

// ReportTrait records a trait of the client.
func (r *Record) ReportTrait(t evidence.Trait) { r.AttrJSON(evidence.TraitsAttr, t) }

// Count records a count that the report shows.
func (r *Record) Count(name string, n int) {
	r.t.Helper()
	r.counts[name] = n
	r.Say("evidence", "%s: %d", name, n)
}

// CountLater registers a count that is taken when a check fails, and when the test ends.
func (r *Record) CountLater(name string, count func() int) { r.counters[name] = count }

// DescribeCounters returns the current values of the CountLater counts, sorted by name, each after a semicolon.
func (r *Record) DescribeCounters() (text string) {
	for _, name := range slices.Sorted(maps.Keys(r.counters)) {
		text += fmt.Sprintf("; %s: %d", name, r.counters[name]())
	}
	return text
}

// ReportEvidence records what explains the verdict. faultsEnded is how often the client has had to recover.
func (r *Record) ReportEvidence(failed, warnings []evidence.FailedCheck, faultsEnded int) {
	r.t.Helper()
	for _, name := range slices.Sorted(maps.Keys(r.counters)) {
		r.Count(name, r.counters[name]())
	}
	for name, n := range r.counts {
		r.Attr("evidence."+strings.ReplaceAll(name, " ", "_"), strconv.Itoa(n))
	}
	for _, l := range r.leases.All() {
		if release := l.Upgraded().Release; release != "" {
			r.Attr("broker_upgraded_to", release)
		}
	}
	r.reportActivity()
	r.AttrChecks("failed_checks", failed)
	r.AttrChecks("warnings", warnings)
	if d := r.timeline.Details(); d.Series != nil || len(d.Faults) > 0 {
		if r.c.OfSuite { // Outside a suite, the observed settings may be those of other clients of the case.
			d.Settings = r.leases.Observed().Settings()
		}
		d.FaultsEnded = faultsEnded
		r.AttrJSON("details", d)
	}
}

// KeepsGoing reports whether a case runs its remaining checks after a failure, as it does in a comparison.
func KeepsGoing() bool { return os.Getenv(evidence.KeepGoing) == "1" }

// maxLogKinds limits the kinds of log lines in a report. A client logs far fewer kinds of warnings.
const maxLogKinds = 60

// reportActivity records the client's request and log line counts by kind, which only a comparison reads. Episodes
// report their own costs.
func (r *Record) reportActivity() {
	r.t.Helper()
	if !KeepsGoing() || r.c.Generated().MixesClients {
		return
	}
	report := func(family evidence.Family, name string, n int) {
		r.ReportTrait(evidence.Trait{Name: name, Family: family, Count: n})
	}
	report(evidence.Duration, "duration in ms", int(time.Since(r.began).Milliseconds()))
	requests := r.leases.Observed().Requests()
	for _, name := range slices.Sorted(maps.Keys(requests)) {
		report(evidence.Requests, name+" requests", requests[name])
	}
	kinds := logkinds.Count(slices.Collect(maps.Values(r.logTexts()))...)
	for _, kind := range kinds[:min(len(kinds), maxLogKinds)] {
		if kind.Warns {
			report(evidence.LogWarnings, kind.Text, kind.Lines)
		} else if kind.Lines >= evidence.MinLogLines {
			report(evidence.LogLines, kind.Text, kind.Lines)
		}
	}
}

// Phase is a part of a test's duration. The leases measure the phases of starting the brokers, and unmeasured time
// counts as "scenario".
type Phase string

// The phases that [Record.Time] measures.
const (
	Recovery Phase = "recovery"
	Cleanup  Phase = "cleanup"
)

// Time starts timing a phase. Calling done adds the elapsed time to that phase.
func (r *Record) Time(p Phase) (done func()) {
	began := time.Now()
	return func() { r.timings[p] += time.Since(began) }
}

// ReportTimings reports where the test's time went.
func (r *Record) ReportTimings() {
	spent, start := r.timings, r.leases.Spent()
	spent["prepare"] = start.Preparing
	spent["queue"] = start.Queueing
	spent["start"] = start.Starting
	rest := time.Since(r.began)
	for _, d := range spent {
		rest -= d
	}
	spent["scenario"] = max(0, rest)
	for _, p := range []Phase{"prepare", "queue", "start", "scenario", Recovery, Cleanup} {
		r.Attr("spent_ms."+string(p), fmt.Sprint(spent[p].Milliseconds()))
	}
}
