package evidence

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Explanation describes a failure to a reader: what happened, then labelled lines. go test and all
// reports show the same one.
type Explanation struct {
	Headline string
	Lines    []Line
}

// Line is a labelled line of an [Explanation].
type Line struct{ Label, Text string }

// Verbatim reports whether the text is a command or path, which must not be wrapped.
func (l Line) Verbatim() bool {
	return l.Label == "replay" || l.Label == "evidence" || l.Label == "next"
}

// IsTable reports whether the text has aligned columns, so that it must keep its lines and spaces.
func (l Line) IsTable() bool {
	return l.Label == "traffic" && (strings.Contains(l.Text, "  ") || strings.Contains(l.Text, "\n"))
}

// TextColumn is where the text of a line begins.
const TextColumn = len("  responsible: ")

// Add appends a line, unless the text is empty.
func (x *Explanation) Add(label, text string) {
	if text != "" {
		x.Lines = append(x.Lines, Line{label, text})
	}
}

// AddEach appends each line of a text with the same label.
func (x *Explanation) AddEach(label, text string) {
	for line := range strings.SplitSeq(text, "\n") {
		x.Add(label, line)
	}
}

// String indents every line but the first, so that no quoted text can pass for a headline.
func (x Explanation) String() string {
	lines := []string{x.Headline}
	for _, l := range x.Lines {
		lines = append(lines, fmt.Sprintf("  %-*s %s", TextColumn-3, l.Label+":", l.Text))
	}
	for i, line := range lines {
		lines[i] = strings.ReplaceAll(strings.TrimRight(line, "\n"), "\n", "\n"+strings.Repeat(" ", TextColumn))
	}
	return strings.Join(lines, "\n")
}

// Result has the facts of a run that an explanation is made of.
type Result struct {
	Verdict Verdict
	Kind    ReasonKind
	AtFault Blame
	Reason  string
	// Checks are the failed checks and the warnings. The one with Reason is explained in full.
	Checks []FailedCheck
	// Fault names the injected faults, for a failure outside any check.
	Fault string
	// Known is the KnownBad entry that lists the failure, or zero.
	Known Combination
	// FixedIn is the first release of the client that is known to fix it, or empty.
	FixedIn string
	// Responsible and Next are those of [FailedCheck], for a failure outside any check.
	Responsible, Next string
	Replay, Evidence  string
	// Program, Calls and Log are those of [FailedCheck], for a failure outside any check.
	Program, Log string
	Calls        []string
	// NoFault says that the case injects no fault, so there is nothing to recover from.
	NoFault bool
}

// Passed is shown instead of [Recovered] for a case without a fault.
const Passed = "passed"

// Decisive returns the failed check that Reason describes, and reports whether there is one.
func (r Result) Decisive() (FailedCheck, bool) {
	var found FailedCheck
	for _, f := range r.Checks {
		isPreferred := found.Check == "" || (found.Listed && !f.Listed)
		if f.Reason == r.Reason && isPreferred {
			found = f
		}
	}
	if found.Check == "" && r.Reason == "" && len(r.Checks) > 0 {
		found = r.Checks[0]
	}
	return found, found.Check != "" && (r.Verdict == NotRecovered || r.Verdict == Recovered)
}

// What returns the verdict. For "not recovered", it returns what happened instead, such as "stalled, lost".
func (r Result) What() string {
	if r.Verdict == Recovered && r.NoFault {
		return Passed
	}
	if r.Verdict != NotRecovered {
		return r.Verdict.String()
	}
	var words []string
	first, _ := r.Decisive()
	for _, f := range append([]FailedCheck{first}, r.Checks...) {
		isRootFailure := f.Check != "" && f.Follows == "" && !f.Warning
		if isRootFailure && !slices.Contains(words, f.What()) {
			words = append(words, f.What())
		}
	}
	outsideChecks := map[ReasonKind]string{Panicked: "panic", Asserted: "assertion failed"}
	return cmp.Or(strings.Join(words, ", "), outsideChecks[r.Kind], string(r.Verdict))
}

// Explain returns the explanation of a result that failed, has warnings or has no verdict.
func (r Result) Explain() Explanation {
	var x Explanation
	first, found := r.Decisive()
	next := r.Next
	if found {
		x = r.explainCheck(first.withoutPattern())
		next = first.Next
	} else {
		x.Headline = strings.TrimSuffix(r.What()+": "+r.Reason, ": ")
		if r.Kind == NotStarted { // The cause, the advice and the log each get a line, which [OneLine] may have joined.
			x.Headline = strings.ReplaceAll(x.Headline, "; ", ";\n")
		}
		x.Add("fault", r.Fault)
		x.AddEach("program", r.Program)
		x.AddEach("call", strings.Join(r.Calls, "\n"))
		x.AddEach("log", r.Log)
		x.Add("responsible", cmp.Or(r.Responsible, string(r.AtFault)))
		if r.Verdict == Environment {
			x.Add("responsible", environmentCauses[r.Kind].responsible)
			x.Add("hint", environmentCauses[r.Kind].hint)
		}
		r.addKnown(&x, "")
	}
	var consequences []string
	seen := map[string]bool{first.String(): found}
	for _, f := range r.Checks {
		switch {
		case seen[f.String()]:
		case f.Follows != "" && f.Check != ScenarioCheck:
			consequences = append(consequences, f.Check)
		default:
			facts := seq.Join("; ", cmp.Or(f.Observed, f.Reason), seq.When(f.Warning, f.Hint))
			x.Add("also", fmt.Sprintf("%s: %s%s", f.qualified(), facts, f.tag()))
		}
		seen[f.String()] = true
	}
	if len(consequences) > 0 {
		x.Add("also", "failed as a consequence: "+strings.Join(consequences, ", "))
	}
	x.Add("replay", r.Replay)
	x.Add("next", next)
	x.Add("evidence", r.Evidence)
	return x
}

func (f FailedCheck) tag() string {
	return seq.When(f.Check != ScenarioCheck, " [check "+f.Check+"]")
}

func (f FailedCheck) qualified() string {
	switch {
	case f.Warning:
		return f.What() + " (warning)"
	case f.Listed:
		return f.What() + " (known)"
	}
	return f.What()
}

// explainCheck explains a failed check, with the fault and the facts before the side, the known bug and the advice.
func (r Result) explainCheck(f FailedCheck) Explanation {
	x := Explanation{Headline: fmt.Sprintf("%s: %s%s", f.qualified(), f.whatFailed(), f.tag())}
	switch f.Check {
	case RecoverySeenCheck:
		x.Headline = "the client was not seen to recover (warning)" + f.tag()
	case FaultMetCheck:
		x.Headline = "the client did not meet the fault (warning)" + f.tag()
	}
	x.Add("fault", seq.Join(", ", f.Fault, f.When))
	x.Add("observed", cmp.Or(f.Observed, strings.TrimPrefix(f.Reason, f.Claim+": ")))
	x.AddEach("message", f.Message)
	if f.headline().meaning != "" { // Any other headline has the claim and its limit.
		x.Add("expected", cmp.Or(f.Expected, f.Claim))
	}
	x.Add("handled", f.Handled)
	x.AddEach("program", f.Program)
	for _, call := range f.Calls {
		x.Add("call", call)
	}
	x.Add("broker", f.Broker)
	x.Add("traffic", f.Traffic)
	x.AddEach("log", f.Log)
	x.AddEach("broker log", f.Exception)
	switch watched := (time.Duration(f.WatchedMS) * time.Millisecond).Round(time.Second); {
	case f.Late:
		x.Add("later", fmt.Sprintf("recovered within %v", watched))
	case watched > 0:
		x.Add("later", fmt.Sprintf("still stalled after %v", watched))
	}
	hint := f.Hint
	if f.Cause != "" {
		x.Add("cause", strings.TrimSuffix(f.Cause+"; "+hint, "; "))
		hint = ""
	}
	x.Add("responsible", cmp.Or(f.Responsible, string(r.AtFault)))
	if f.Listed {
		r.addKnown(&x, f.Fix)
	}
	for _, candidate := range f.Candidates {
		x.Add("candidate", candidate)
	}
	x.Add("hint", hint)
	return x
}

// addKnown adds the lines about a known bug. fix is the remedy from the list of findings, and may be empty.
func (r Result) addKnown(x *Explanation, fix string) {
	bug := r.Known.Evidence
	if r.Known.Sometimes {
		bug = strings.TrimPrefix(bug+"; it fails in some runs only", "; ")
	}
	x.Add("known bug", bug)
	isKnown := r.Known.Evidence != ""
	hasAdvice := r.Known.Open != "" || r.Known.Helps != ""
	switch {
	case isKnown && r.FixedIn != "" && r.AtFault != Broker:
		fix = "upgrade the client: " + r.FixedIn + " is the first release that is known to fix this"
	case fix != "":
	case isKnown && !hasAdvice && r.AtFault == Client:
		fix = "change the client's version; faultgate audit recommends one"
	}
	x.Add("fix", fix)
	if fix == "" {
		x.Add("open", r.Known.Open)
	}
	x.Add("workaround", r.Known.Helps)
}

var environmentCauses = map[ReasonKind]struct{ responsible, hint string }{
	BadScenario:   {"the test's code", ""},
	BadSettings:   {"the test's configuration", ""},
	NotStarted:    {"the test environment: the broker did not start", "run faultgate doctor, and check the spec's Config"},
	FaultFailed:   {"the test or its environment: the fault could not be injected or healed", ""},
	FaultNotMet:   {"the case: its fault did not reach its client", ""},
	ProofFailed:   {"the test or its environment: the fault could not be verified", ""},
	HarnessFailed: {"the test environment: the reference client failed", ""},
	BeforeFault:   {"unknown: it failed on a healthy broker", "check the client's configuration"},
	BrokerExited:  {"the test environment: the broker exited unexpectedly", "run faultgate doctor"},
	DiskFull:      {"the test environment: a disk is full", ""},
	OutOfTime:     {"the time limit of go test", "raise -timeout"},

	DependencyDown:  {"the test environment: a server behind a link was down", ""},
	CheckSkipped:    {"the case: one of its checks could not run", ""},
	RecoveryNotSeen: {"the case: its waits pass whether or not the client has recovered", ""},
}
