package render

import (
	"cmp"
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

func experimentText(r *results.Report) string {
	text := failuresText(distinctFailures(r)) + list("failed", r.Failures) + list(evidence.Inconclusive, r.Environment)
	text += experimentTable(r.Experiment, escape.Terminal).Text() + "\n"
	for _, command := range r.Experiment.Bisect {
		text += line("%s\n%s", bisectHeading, command)
	}
	return text + line("%s", Conclusion(r.Experiment))
}

func experimentMarkdown(r *results.Report) string {
	text := failuresMarkdown(distinctFailures(r)) + experimentTable(r.Experiment, escape.Markdown).Markdown() + "\n"
	for _, command := range r.Experiment.Bisect {
		text += bisectHeading + "\n\n" + escape.CodeBlock("sh", command) + "\n\n"
	}
	return text + escape.Markdown(Conclusion(r.Experiment)) + "\n"
}

const bisectHeading = "to find the first release with the fix, run:"

// distinctFailures returns one run for each way to fail.
func distinctFailures(r *results.Report) (kept []Failure) {
	seen := map[string]bool{}
	for _, f := range Failures(r) {
		way := f.Headline
		if check, found := resultOf(*f.Cell).Decisive(); found {
			way = check.Label() // The headline has the time limit, which may differ between runs.
		}
		if f.Cell.Verdict != evidence.Recovered && !seen[way] {
			kept = append(kept, f)
			seen[way] = true
		}
	}
	return kept
}

func experimentTable(e *results.Experiment, shown func(string) string) Table {
	t := Table{Head: []string{"upgrade", "versions", "result"}, Rows: [][]string{
		each(shown, "none", e.Today.Versions, attemptResult(e.Today)),
		each(shown, "only the client", e.Client.Versions, attemptResult(e.Client)),
		each(shown, "only the broker", e.Broker.Versions, attemptResult(e.Broker)),
	}}
	if e.Wrapper != (results.Attempt{}) {
		t.Rows = append(t.Rows, each(shown, "only the wrapper", e.Wrapper.Versions, attemptResult(e.Wrapper)))
	}
	return t
}

func attemptResult(a results.Attempt) string {
	var parts []string
	runs := a.Failed + a.Passed
	if a.Failed > 0 {
		parts = append(parts, fmt.Sprintf("%d of %d failed", a.Failed, runs))
	} else if runs > 0 {
		parts = append(parts, fmt.Sprintf("%d of %d passed", a.Passed, runs))
	}
	if a.Inconclusive > 0 {
		parts = append(parts, fmt.Sprintf("%d inconclusive (%s)", a.Inconclusive, a.Doubt))
	}
	return cmp.Or(seq.Join("; ", append(parts, a.NoUpgrade, a.NotTested)...), "not run")
}

// Conclusion returns the last line of an experiment's report, which says which upgrade fixes the failure.
func Conclusion(e *results.Experiment) string {
	var text string
	switch e.Conclusion {
	case results.ClientEndsIt:
		text = "the client's upgrade ends the failure: " + e.Client.Versions
	case results.BrokerEndsIt:
		text = "the broker's upgrade ends the failure: " + e.Broker.Versions
	case results.WrapperEndsIt:
		text = "the wrapper's upgrade ends the failure: " + e.Wrapper.Versions
	case results.EitherEndsIt:
		text = "either upgrade ends the failure: " + e.Client.Versions + " or " + e.Broker.Versions
	case results.NeitherEndsIt:
		text = "neither upgrade ends the failure: check your code, the settings of both sides, and the open bugs in faultgate audit"
	default:
		return "the runs cannot tell which upgrade ends the failure: " + e.Reason
	}
	if e.WrapperEndsIt && e.Conclusion != results.WrapperEndsIt {
		text += "; so does the wrapper's: " + e.Wrapper.Versions
	}
	if e.Reason != "" {
		text += "; the other upgrade is untested"
	}
	return text
}
