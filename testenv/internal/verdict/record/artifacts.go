package record

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"regexp"
	goruntime "runtime"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/attached"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/requestlog"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/logfile"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// pieceLimit is the timeout for writing one file of evidence.
const pieceLimit = 5 * time.Second

func wantsArtifacts() bool {
	f := flag.Lookup("test.artifacts")
	return f != nil && f.Value.String() == "true"
}

func (r *Record) keeps() bool { return wantsArtifacts() || r.settings.Keep }

// Outcome is what the artifacts say about the end of the test.
type Outcome struct {
	Result verdict.Result
	// Summary is the verdict in one line.
	Summary string
	// Warnings explains each warning.
	Warnings []string
	// Omissions are the skipped checks and the excused messages.
	Omissions evidence.Omissions
	// HasFailures says that a check has failed, even if the test does not.
	HasFailures bool
}

// Save writes the artifacts: always with -artifacts, and after a failure or a warning with BROKERFAULT_KEEP=1. An error
// in this is logged, and does not fail the test.
func (r *Record) Save(o Outcome) {
	r.t.Helper()
	if r.t.Failed() && !r.keeps() {
		r.NoteBriefly("to keep the logs and the full timeline, use go test -artifacts or BROKERFAULT_KEEP=1")
	}
	isClean := !r.t.Failed() && len(o.Warnings) == 0
	if !wantsArtifacts() && (!r.settings.Keep || isClean) {
		return
	}
	if r.c.Generated().IsOneOfMany && isClean && !o.HasFailures {
		return // Each of hundreds of trials would copy the broker's log.
	}
	dir, err := r.bundleDir()
	if err != nil {
		r.t.Logf("keep the evidence: %v", err)
		return
	}
	b := &evidence.Bundle{Dir: dir, Limit: r.scope.Cap(pieceLimit), Filter: r.hideInFile}
	AddTimeline(b, r.timeline)
	r.addRequests(b)
	r.addHistories(b, o.Result)
	r.addSnapshot(b)
	r.addClientLogs(b)
	AddNodes(b, r.leases, r.logsAtFault)
	if err := b.Summarize(r.bundleHead(o)); err != nil {
		r.t.Logf("keep the evidence: %v", err)
	}
	r.NoteBriefly("evidence: %s", dir)
}

func (r *Record) bundleDir() (string, error) {
	if wantsArtifacts() {
		return r.t.ArtifactDir(), nil
	}
	return os.MkdirTemp("", "brokerfault-evidence-")
}

// AddTimeline adds a timeline to a bundle, as text and as JSON.
func AddTimeline(b *evidence.Bundle, timeline *evidence.Timeline) {
	b.Add("timeline.txt", "what happened and when, on one clock: faults, waits, starts and ends of the broker",
		func(_ context.Context, w io.Writer) error {
			_, err := timeline.WriteTo(w)
			return err
		})
	b.Add("timeline.json", "the same for programs", func(_ context.Context, w io.Writer) error { return timeline.WriteJSON(w) })
}

func (r *Record) addRequests(b *evidence.Bundle) {
	if requests := r.leases.Tally(); !requests.Log.IsEmpty() {
		b.Add(requestlog.FileName, "the clients' requests and their outcomes, on the timeline's clock",
			func(_ context.Context, w io.Writer) error { return requests.WriteLog(w, r.timeline.Started()) })
	}
}

// addHistories saves each history. If a test has several, as the fault-free run of a sweep does, the later files are
// numbered.
func (r *Record) addHistories(b *evidence.Bundle, result verdict.Result) {
	for i, h := range r.allHistories() {
		h.Append(history.Event{Kind: history.Concluded, Name: string(result.Verdict), Text: result.Reason})
		name := history.FileName
		if i > 0 {
			name = strings.Replace(name, ".", fmt.Sprintf("-%d.", i+1), 1)
		}
		b.Add(name, "each send, delivery, commit, fault, sample and check; faultgate judge reads it",
			func(_ context.Context, w io.Writer) error { return h.Save(w) })
	}
}

func (r *Record) addSnapshot(b *evidence.Bundle) {
	if r.snapshot == nil {
		return
	}
	b.Add("goroutines.txt", "the goroutines of the test and its clients at the moment of the failure or the first warning",
		writes(r.snapshot.goroutines))
	for _, t := range r.snapshot.threads {
		file := "threads-" + t.node + ".txt"
		description := "the threads of " + t.node + " at the moment of the failure"
		if t.err != nil {
			b.Miss(file, description, t.err)
			continue
		}
		b.Add(file, description, writes([]byte(t.text)))
	}
}

func (r *Record) addClientLogs(b *evidence.Bundle) {
	logs := r.logTexts()
	for _, name := range slices.Sorted(maps.Keys(logs)) {
		b.Add(name+".log", "the log of "+name, writes([]byte(logs[name])))
	}
}

// AddNodes adds the logs and settings of the nodes. logsAtFault has the lengths of the logs at the first fault, and may be nil.
func AddNodes(b *evidence.Bundle, leases *lease.Set, logsAtFault map[string]int64) {
	for _, l := range leases.All() {
		if l.IsAttached() {
			continue // The harness has neither the logs nor the settings of an attached broker.
		}
		for _, n := range l.Whole().Processes() {
			isUnusedSpare := l.IsAbsent(n.Name()) && logfile.Size(n.LogFile()) == 0
			if !isUnusedSpare {
				addNode(b, l, n, logsAtFault)
			}
		}
	}
}

// addNode adds the part of a node's logs that belongs to the test, a summary of their errors, and
// the node's configuration.
func addNode(b *evidence.Bundle, l *lease.Lease, n runtime.Node, logsAtFault map[string]int64) {
	log := n.LogFile()
	name := strings.NewReplacer(" (", "-", " ", "-", ")", "").Replace(n.Name() + l.Suffix())
	from := l.LogStart(n)
	at, hadFault := logsAtFault[log]
	at = max(at, from)
	b.Add("broker-"+name+".log", "the log of "+name+" during the test; for a trial, its end", copies(log, from))
	if hadFault {
		b.Add("broker-"+name+"-since-fault.log", "the same, since the first fault", copies(log, at))
	}
	b.Add("broker-"+name+"-errors.txt", "the errors in the log of "+name+", each kind once with its number",
		func(_ context.Context, w io.Writer) error { return writeErrors(w, log, from, at) })
	b.Add("config-"+name+".txt", "how "+name+" is started: JVM, flags, rendered files",
		func(_ context.Context, w io.Writer) error { return writeLaunch(w, n) })
}

func writes(text []byte) func(context.Context, io.Writer) error {
	return func(_ context.Context, w io.Writer) error {
		_, err := w.Write(text)
		return err
	}
}

func copies(path string, from int64) func(context.Context, io.Writer) error {
	return func(_ context.Context, w io.Writer) error { return logfile.CopyFrom(w, path, from) }
}

func writeErrors(w io.Writer, log string, from, faultAt int64) error {
	f, err := os.Open(log)
	if err != nil {
		return err
	}
	defer f.Close()
	all, err := evidence.ErrorSummary(io.NewSectionReader(f, from, math.MaxInt64-from), faultAt-from)
	if err != nil {
		return err
	}
	if faultAt > from {
		warnings, err := evidence.NewWarnings(io.NewSectionReader(f, from, math.MaxInt64-from), faultAt-from)
		if err != nil {
			return err
		}
		all = append(all, warnings...)
	}
	if len(all) == 0 {
		_, err := fmt.Fprintln(w, "none: no errors, and no warnings with an exception")
		return err
	}
	isOld := func(c evidence.Complaint) bool { return c.Count == 0 }
	for _, c := range append(slices.DeleteFunc(slices.Clone(all), isOld), seq.Filter(all, isOld)...) {
		count := fmt.Sprintf("%dx", c.Count) + seq.When(c.Before > 0, fmt.Sprintf(" (and %dx before the fault)", c.Before))
		if isOld(c) {
			count = fmt.Sprintf("%dx, only before the fault", c.Before)
		}
		if _, err := fmt.Fprintf(w, "%s:\n%s\n\n", count, c.Text); err != nil {
			return err
		}
	}
	return nil
}

var privateKey = regexp.MustCompile(`(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?-----END [A-Z ]*PRIVATE KEY-----`)

// writeLaunch writes a node's command line and configuration files. It omits the test's private keys, because secret
// scanners would report them as leaked.
func writeLaunch(w io.Writer, n runtime.Node) error {
	l := n.Launch()
	words := slices.Concat(l.Env, []string{"java"}, l.JVM, []string{"-cp", "...", l.Main.Class}, l.Main.Args)
	_, err := fmt.Fprintf(w, "runs on %s\n\n%s\n", n.Where(), strings.Join(words, " "))
	for _, name := range slices.Sorted(maps.Keys(l.Files)) {
		if strings.HasSuffix(name, ".jar") {
			continue
		}
		content := privateKey.ReplaceAllString(l.Files[name], "(a private key, left out)")
		if strings.HasSuffix(name, ".key") || strings.HasSuffix(name, ".p12") {
			content = "(a private key, left out)\n"
		}
		_, e := fmt.Fprintf(w, "\n---- %s\n%s", name, content)
		err = errors.Join(err, e)
	}
	return err
}

func (r *Record) bundleHead(o Outcome) string {
	var s strings.Builder
	line := func(what, format string, args ...any) {
		if text := fmt.Sprintf(format, args...); text != "" {
			fmt.Fprintf(&s, "%-9s %s\n", what, strings.ReplaceAll(text, "\n", "\n          "))
		}
	}
	line("case", "%s", r.c.Name)
	line("claim", "%s", r.c.Claim)
	line("issue", "%s", r.c.Issue)
	line("verdict", "%s", o.Summary)
	line("reason", "%s", o.Result.Reason)
	for _, w := range o.Warnings {
		line("warning", "%s", w)
	}
	line("unchecked", "%v", o.Omissions)
	line("test", "%s in %s", r.t.Name(), r.testPackage())
	line("client", "%s", strings.TrimSpace(r.c.Tested().Module+" "+r.c.Tested().Version()))
	line("built on", "%s", r.c.BuiltOn())
	chosen := r.c.ChosenClients()
	for _, module := range slices.Sorted(maps.Keys(chosen)) {
		if with := module + " " + chosen[module]; !strings.Contains(s.String(), with) {
			line("with", "%s", with)
		}
	}
	for _, l := range r.leases.All() {
		line("broker", "%s %s", l.Plan().Name, l.Plan().Release())
		for _, where := range seq.Distinct(seq.Map(l.Whole().Processes(), runtime.Node.Where)) {
			line("runs on", "%s: %s", cmp.Or(r.leases.Runtime(), attached.Version), where)
		}
	}
	line("go", "%s %s/%s", goruntime.Version(), goruntime.GOOS, goruntime.GOARCH)
	line("replay", "%s", r.Replay())
	return s.String()
}
