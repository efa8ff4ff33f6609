package evidence

import (
	"fmt"
	"strings"
	"unicode"
)

// Symptom is how a check failed. Package testenv documents the values.
type Symptom string

// The symptoms.
const (
	Loss         Symptom = "loss"
	Duplicates   Symptom = "duplicates"
	Order        Symptom = "order"
	Phantom      Symptom = "phantom"
	Panic        Symptom = "panic"
	Incompatible Symptom = "incompatible"
	Stall        Symptom = "stall"
	Violation    Symptom = "violation"
)

// Symptoms lists all symptoms, the worst first.
var Symptoms = []Symptom{Loss, Duplicates, Order, Phantom, Panic, Incompatible, Stall, Violation}

// Conclusive reports whether one observation proves a bug, because a busy machine cannot cause it.
func (s Symptom) Conclusive() bool { return s != "" && s != Stall && s != Violation }

// CorruptsData reports whether the symptom is a loss, a duplicate or a phantom. In a user's test, only the user can
// accept such a failure: the wrapper's own bug may look like an open bug of its library.
func (s Symptom) CorruptsData() bool { return s == Loss || s == Duplicates || s == Phantom }

// ScenarioCheck is the check ID of a failure outside any wait, such as an assertion of the test.
const ScenarioCheck = "(scenario)"

// FailedCheck is one symptom of one check in one run.
type FailedCheck struct {
	Check   string  `json:"check"`
	Symptom Symptom `json:"symptom"`
	// Claim is the text of the wait, or empty for a failure outside any wait.
	Claim  string `json:"claim,omitempty"`
	Reason string `json:"reason,omitempty"`
	// Listed says that a KnownBad entry describes the failure, and Sometimes that it is listed as flaky.
	Listed    bool `json:"listed,omitempty"`
	Sometimes bool `json:"sometimes,omitempty"`
	// Warning says that the check is advisory, so its failure did not fail the test.
	Warning bool `json:"warning,omitempty"`
	// Presumed says that the broker is blamed only because the case has no client under test.
	Presumed bool `json:"presumed,omitempty"`
	// Follows is the ID of an earlier failed check that explains this failure, or empty.
	Follows string `json:"follows,omitempty"`

	// These are the lines of an [Explanation]. Reports of earlier versions have only Reason.
	Fault       string `json:"fault,omitempty"`
	Expected    string `json:"expected,omitempty"`
	Observed    string `json:"observed,omitempty"`
	Responsible string `json:"responsible,omitempty"`
	Hint        string `json:"hint,omitempty"`
	// Message is the history of the first message that fails the check. A second line has that of a retried message which
	// the first has overtaken.
	Message string `json:"message,omitempty"`
	// Handled says what the handler has got since the fault.
	Handled string `json:"handled,omitempty"`
	// Calls names the calls that the case's goroutines are in, and the threads of its programs.
	Calls []string `json:"calls,omitempty"`
	// Traffic has rows of the request log, one on each line, with aligned columns.
	Traffic string `json:"traffic,omitempty"`
	// When has the times of the faults and of the failure, on the timeline's clock.
	When string `json:"when,omitempty"`
	// Program says whether the case's programs have exited, are busy or have stopped dialing, with a line for each fact.
	Program string `json:"program,omitempty"`
	// Log has an excerpt of the logs of the case's programs.
	Log string `json:"log,omitempty"`
	// Exception quotes new errors from the brokers' logs, one in each line.
	Exception string `json:"exception,omitempty"`
	// Broker is an error response. Only reports of earlier versions have it.
	Broker string `json:"broker,omitempty"`
	// Next is the command that looks for an upgrade that fixes a failure that is not in KnownBad. For one that is, Fix
	// is the remedy from the list of findings.
	Next string `json:"next,omitempty"`
	Fix  string `json:"fix,omitempty"`
	// Candidates names the known bug that the failure resembles, if there is one. The run has not proven the match.
	Candidates []string `json:"candidates,omitempty"`
	// Trace follows the first record that violates the check. It is nil unless the check has a history.
	Trace *Trace `json:"trace,omitempty"`
	// Cause is the client setting, as seen in requests, that explains the failure, such as "acks=1", or empty. Hint
	// then has its fix.
	Cause string `json:"cause,omitempty"`
	// WatchedMS is how long a stalled wait lasted in total if it got [Overtime]. Late reports whether it then succeeded.
	WatchedMS int64 `json:"watched_ms,omitempty"`
	Late      bool  `json:"late,omitempty"`
}

// String returns "loss in topic/stored".
func (f FailedCheck) String() string {
	if f.Symptom == "" {
		return f.Check
	}
	if f.Check == ScenarioCheck {
		return string(f.Symptom) + " outside any check"
	}
	return fmt.Sprintf("%s in %s", f.Symptom, f.Check)
}

// FaultMetCheck is the ID of the check that a fault has affected the client. The reports of earlier releases have it as a
// warning, which blames the case, not the client.
const FaultMetCheck = "fault/met"

// RecoverySeenCheck is like [FaultMetCheck] for the check that the client has used the broker after the fault.
const RecoverySeenCheck = "fault/recovery-seen"

// RequestsCheck is the ID of the check that the requests which worked before a fault work again.
const RequestsCheck = "requests/work-again"

// RejoinsCheck is the ID of the check that a member does not keep working with a generation that the broker has rejected.
const RejoinsCheck = "consumer/rejoins"

// These are the IDs of the checks of a broker's processes.
const (
	// StopsCheck requires that a node exits after SIGTERM.
	StopsCheck = "broker/stops"
	// RestartsCheck requires that a broker which has worked starts again after a fault.
	RestartsCheck = "broker/restarts"
)

// CheckID returns the ID of a wait that has no explicit one: the words of its claim in lower case,
// joined by dashes.
func CheckID(claim string) string {
	return strings.Join(strings.FieldsFunc(strings.ToLower(claim), func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r)
	}), "-")
}

// Label returns String with a suffix that marks a consequence of another failure, a warning or a known bug.
func (f FailedCheck) Label() string {
	switch {
	case f.Follows != "":
		return fmt.Sprintf("%v (after %s)", f, f.Follows)
	case f.Warning:
		return fmt.Sprintf("%v (warning)", f)
	case f.Listed:
		return fmt.Sprintf("%v (known)", f)
	}
	return f.String()
}

// episodeClause comes between the text of a check and the pattern of an episode's KnownBad entry.
const episodeClause = ", also in episodes that match "

// EpisodeClaim returns the [FailedCheck.Claim] of an episode's listed failure. The pattern of its KnownBad entry tells the
// entries of one check apart.
func EpisodeClaim(text, pattern string) string {
	return fmt.Sprintf("%s%s%#q", text, episodeClause, pattern)
}

// withoutPattern returns the failure without the pattern of an [EpisodeClaim], which is of no use to a reader.
func (f FailedCheck) withoutPattern() FailedCheck {
	text, _, _ := strings.Cut(f.Claim, episodeClause)
	f.Expected = strings.Replace(f.Expected, f.Claim, text, 1)
	f.Reason = strings.Replace(f.Reason, f.Claim, text, 1)
	f.Claim = text
	return f
}
