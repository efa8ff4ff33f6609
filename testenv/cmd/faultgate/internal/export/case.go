package export

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/template"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/audit/bugs"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

// caseTest is a template for a [caseRun]. The generated test reads the verdicts and not faultgate's exit code, which is
// 0 for a known open bug and 1 for a known-bad version that passes.
var caseTest = template.Must(template.New("").Parse(`package bug

import (
	"encoding/json"
	"os"
	"os/exec"
{{- if .Signature}}
	"regexp"
{{- end}}
{{- if .Client}}
	"strings"
{{- end}}
	"testing"
{{- if .Client}}

	_ "{{.Package}}" // keeps the client in go.mod
{{- end}}
)
{{if .Signature}}
// signature tells this bug from other failures of the random calls.
var signature = regexp.MustCompile({{printf "%q" .Signature}})
{{end}}
// TestBug runs a case of brokerfault, and fails with the bug. README.md links to the case's source.
func TestBug(t *testing.T) {
	run := exec.CommandContext(t.Context(), "go", "run", "-mod=mod", "` + Module + `/testenv/cmd/faultgate",
		"{{.Command}}", "-json", {{if .Client}}"-client", client(t), {{end}}
		{{- range $i, $a := .Arguments}}{{if $i}}, {{end}}{{printf "%q" $a}}{{end}})
	run.Stderr = os.Stderr
	out, exit := run.Output()
	var report struct {
		Cells []struct {
			Verdict, Claim, Reason string
			Checks                 []struct{ Fault, Observed string } ` + "`json:\"failed_checks\"`" + `
		}
		Failures, Environment []struct{ Output string }
	}
	if err := json.Unmarshal(out, &report); err != nil {
		t.Fatal("not the bug; the case did not run: ", exit)
	}
	for _, other := range append(report.Failures, report.Environment...) {
		t.Log(other.Output) // such as the errors of the compiler
	}
	verdicts := map[string]int{}
	for _, c := range report.Cells {
		verdicts[c.Verdict]++
		if c.Verdict == "environment" || c.Verdict == "not run" {
			t.Log(c.Verdict + ": " + c.Reason)
		}
		if c.Verdict != "not recovered" {
			continue
		}
		fault, observed := "", c.Reason
		if len(c.Checks) > 0 && c.Checks[0].Observed != "" {
			fault, observed = c.Checks[0].Fault, c.Checks[0].Observed
		}
{{- if .Signature}}
		if !signature.MatchString(observed) {
			t.Log("another failure: ", observed)
			continue
		}
{{- end}}
		t.Errorf("\nexpected: %s\nfault:    %s\nobserved: %s", c.Claim, fault, observed)
	}
	if !t.Failed() && (verdicts["recovered"] == 0 || verdicts["environment"] > 0) {
		t.Fatal("not the bug; the case has no verdict: ", exit)
	}
}
{{- if .Client}}

// client returns the version, fork or directory that go.mod selects.
func client(t *testing.T) string {
	const source = "{{"{{.Path}}={{with .Replace}}{{if .Version}}{{.Path}}@{{.Version}}{{else}}{{.Dir}}{{end}}"}}
		{{- "{{else}}{{or .Version .Dir}}{{end}}"}}"
	list := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", source, "{{.Client}}")
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		t.Fatal("not the bug; read the client's version: ", err)
	}
	return strings.TrimSpace(string(out))
}
{{- end}}
`))

// caseRun is the faultgate command that the generated test runs.
type caseRun struct {
	// Command is "run" or "explore". Its Arguments do not name the client.
	Command   string
	Arguments []string
	// Client is the module whose version go.mod selects. It is empty if the case has no client under test.
	Client string
	// Signature is a regular expression for the bug's observed failure. If it is empty, any failure matches.
	Signature string
}

// mainPackages maps a library to its client package's directory, unless that is the module's root.
var mainPackages = map[string]string{"franz-go": "/pkg/kgo", "pulsar-client-go": "/pulsar", "confluent-kafka-go": "/kafka"}

// Package returns the import path of the client.
func (r caseRun) Package() string {
	return r.Client + mainPackages[evidence.LibraryName(library.Current(r.Client))]
}

// brokerUnderTest returns the failing version of a broker bug, or "". The test names this version so that a maintainer
// can change it.
func (f *Folder) brokerUnderTest() string {
	if f.finding == nil || f.finding.Product().Module != "" {
		return ""
	}
	return f.finding.LastTested()
}

// useCase makes the folder's test run a case with the client version in go.mod.
func (f *Folder) useCase(c findings.Case, at results.Combination) error {
	f.Form = Case
	f.shownBy = c
	f.brokerVersion = at.Broker
	f.client.Path = c.Client
	f.client.Version = at.Client
	at.Client = ""
	at.Broker = cmp.Or(at.Broker, f.brokerUnderTest())
	words := bugs.CaseArguments(c.Name, "", strings.ToLower(f.broker), at)
	run := caseRun{Command: words[0], Arguments: words[1:]}
	if f.client.Version != "" {
		run.Client = c.Client
	}
	if slices.Contains(words, "-budget") && f.finding != nil && f.finding.Episode != nil {
		causes := seq.Map(f.finding.Episode.Failures, func(failure findings.Failure) string { return cmp.Or(failure.Cause, ".") })
		run.Signature = strings.Join(causes, "|")
	}
	var b strings.Builder
	if err := caseTest.Execute(&b, run); err != nil {
		return fmt.Errorf("write the test of %s: %w", c.Name, err)
	}
	f.source = b.String()
	return nil
}
