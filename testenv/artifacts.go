package testenv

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

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/attached"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
	"github.com/brokerfault/brokerfault/testenv/internal/system/logfile"
)

// pieceLimit bounds the getting of one piece of evidence.
const pieceLimit = 5 * time.Second

// artifacts reports whether the go command was asked to keep what tests leave.
func artifacts() bool {
	f := flag.Lookup("test.artifacts")
	return f != nil && f.Value.String() == "true"
}

// keeps reports whether a failure leaves a bundle.
func (e *Env) keeps() bool { return artifacts() || e.settings.Keep }

// gather writes the evidence: with -artifacts always, else after a failure or a warning if
// BROKERFAULT_KEEP=1 asks for it. Whatever comes of it is no failure of the test.
func (e *Env) gather() {
	e.t.Helper()
	if e.t.Failed() {
		e.attr("replay", e.replay())
		if !e.failures.explained {
			e.say("failed", "%s", e.explanation())
		}
		if !e.keeps() {
			e.say("note", "to keep the logs and the full timeline, use go test -artifacts or BROKERFAULT_KEEP=1")
		}
	}
	if !artifacts() && (!e.settings.Keep || !e.t.Failed() && len(e.warnings) == 0) {
		return
	}
	if e.isTrial() && !e.t.Failed() && len(e.failures.all)+len(e.warnings) == 0 {
		return // Each of hundreds of trials would copy the broker's log.
	}
	dir, err := e.bundleDir()
	if err != nil {
		e.t.Logf("keep the evidence: %v", err)
		return
	}
	b := &evidence.Bundle{Dir: dir, Limit: e.capToDeadline(pieceLimit)}
	e.addTimeline(b)
	e.addHistories(b)
	e.addSnapshot(b)
	e.addClientLogs(b)
	e.addNodes(b)
	if err := b.Summarize(e.bundleHead()); err != nil {
		e.t.Logf("keep the evidence: %v", err)
	}
	e.say("note", "evidence: %s", dir)
}

func (e *Env) addNodes(b *evidence.Bundle) {
	for _, broker := range e.brokers {
		for _, n := range broker.nodes {
			if broker.isAttached() {
				continue // Its logs and settings are its owner's.
			}
			if broker.state.isAbsent(n.Name()) && size(n.LogFile()) == 0 {
				continue // a spare that never ran
			}
			e.addNode(b, n, n.Name()+broker.suffix, broker.logFrom[n.Name()])
		}
	}
}

func (e *Env) isTrial() bool {
	_, _, is := sweep.SplitCase(e.c.Name)
	return is
}

// maxTrialLog is how much a trial reads of a broker's log, to which all other trials add as well.
const maxTrialLog = 256 << 10

// trimmedLog is how much of a broker's log outlasts episodes. It has room for a trial's part and a thread dump.
const trimmedLog = 2 << 20

// logStart returns where the test's part of a log begins, given the offset at which it got the broker.
func (e *Env) logStart(log string, from int64) int64 {
	if e.isTrial() {
		return max(from, size(log)-maxTrialLog)
	}
	return max(from, logfile.Start(log))
}

func (e *Env) bundleDir() (string, error) {
	if artifacts() {
		return e.t.ArtifactDir(), nil
	}
	return os.MkdirTemp("", "brokerfault-evidence-")
}

func (e *Env) addTimeline(b *evidence.Bundle) {
	b.Add("timeline.txt", "what happened and when, on one clock: faults, waits, starts and ends of the broker",
		func(_ context.Context, w io.Writer) error {
			_, err := e.timeline.WriteTo(w)
			return err
		})
	b.Add("timeline.json", "the same for programs", func(_ context.Context, w io.Writer) error { return e.timeline.WriteJSON(w) })
}

func (e *Env) addSnapshot(b *evidence.Bundle) {
	if e.snapshot == nil {
		return
	}
	b.Add("goroutines.txt", "the goroutines of the test and its clients at the moment of the failure or the first warning", writes(e.snapshot.goroutines))
	for _, t := range e.snapshot.threads {
		file, description := "threads-"+t.node+".txt", "the threads of "+t.node+" at the moment of the failure"
		if t.err != nil {
			b.Miss(file, description, t.err)
			continue
		}
		b.Add(file, description, writes([]byte(t.text)))
	}
}

func (e *Env) addClientLogs(b *evidence.Bundle) {
	e.logsLock.Lock()
	logs := maps.Clone(e.logs)
	e.logsLock.Unlock()
	for _, name := range slices.Sorted(maps.Keys(logs)) {
		b.Add(name+".log", "the log of "+name, writes([]byte(logs[name].String())))
	}
}

// addNode adds the part of a node's logs that belongs to the test, a summary of their errors, and
// the node's configuration.
func (e *Env) addNode(b *evidence.Bundle, n runtime.Node, name string, from int64) {
	log := n.LogFile()
	name = strings.NewReplacer(" (", "-", " ", "-", ")", "").Replace(name)
	from = e.logStart(log, from)
	at, hurt := e.logsAtFault[log]
	at = max(at, from)
	b.Add("broker-"+name+".log", "the log of "+name+" during the test; for a trial, its end", copies(log, from))
	since := "since the start"
	if hurt {
		since = "since the first fault"
		b.Add("broker-"+name+"-since-fault.log", "the same, "+since, copies(log, at))
	}
	b.Add("broker-"+name+"-errors.txt", "the errors of "+name+" "+since+", each kind once with its number",
		func(_ context.Context, w io.Writer) error { return writeComplaints(w, log, from, at) })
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
	return func(_ context.Context, w io.Writer) error { return copyFrom(w, path, from) }
}

func writeComplaints(w io.Writer, log string, from, faultAt int64) error {
	f, err := os.Open(log)
	if err != nil {
		return err
	}
	defer f.Close()
	all, err := evidence.ErrorSummary(io.NewSectionReader(f, from, math.MaxInt64-from), faultAt-from)
	if err != nil {
		return err
	}
	if len(all) == 0 {
		_, err := fmt.Fprintln(w, "none: no errors, and no warnings with an exception")
		return err
	}
	for _, c := range all {
		known := ""
		if c.Before > 0 {
			known = fmt.Sprintf(" (and %dx before the fault)", c.Before)
		}
		if _, err := fmt.Fprintf(w, "%dx%s:\n%s\n\n", c.Count, known, c.Text); err != nil {
			return err
		}
	}
	return nil
}

// privateKey finds a key in PEM within a file, such as one in the settings of a broker.
var privateKey = regexp.MustCompile(`(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?-----END [A-Z ]*PRIVATE KEY-----`)

// writeLaunch leaves out the keys that were made for the test: scanners of published
// artifacts take them for leaked ones.
func writeLaunch(w io.Writer, n runtime.Node) error {
	l := n.Launch()
	words := slices.Concat(l.Env, []string{"java"}, l.JVM, []string{"-cp", "...", l.Main.Class}, l.Main.Args)
	_, err := fmt.Fprintf(w, "runs on %s\n\n%s\n", n.Where(), strings.Join(words, " "))
	for _, name := range slices.Sorted(maps.Keys(l.Files)) {
		content := privateKey.ReplaceAllString(l.Files[name], "(a private key, left out)")
		if strings.HasSuffix(name, ".key") || strings.HasSuffix(name, ".p12") {
			content = "(a private key, left out)\n"
		}
		_, e := fmt.Fprintf(w, "\n---- %s\n%s", name, content)
		err = errors.Join(err, e)
	}
	return err
}

// bundleHead is what a reader of the bundle wants to know first.
func (e *Env) bundleHead() string {
	var s strings.Builder
	line := func(what, format string, args ...any) {
		if text := fmt.Sprintf(format, args...); text != "" {
			fmt.Fprintf(&s, "%-9s %s\n", what, strings.ReplaceAll(text, "\n", "\n          "))
		}
	}
	line("case", "%s", e.c.Name)
	line("claim", "%s", e.c.Claim)
	line("issue", "%s", e.c.Issue)
	line("verdict", "%s", e.summary())
	line("reason", "%s", e.result.Reason)
	for _, w := range e.warnings {
		line("warning", "%v", explainWarning(w))
	}
	line("test", "%s in %s", e.t.Name(), e.testPackage())
	line("client", "%s", strings.TrimSpace(e.c.Client.Module+" "+e.c.Client.Version()))
	line("built on", "%s", e.builtOn())
	chosen := e.chosenClients()
	for _, module := range slices.Sorted(maps.Keys(chosen)) {
		if with := module + " " + chosen[module]; !strings.Contains(s.String(), with) {
			line("with", "%s", with)
		}
	}
	for _, b := range e.brokers {
		line("broker", "%s %s", b.plan.name, b.plan.release())
		var seen []string
		for _, n := range b.nodes {
			if where := n.Where(); !slices.Contains(seen, where) {
				seen = append(seen, where)
				line("runs on", "%s: %s", cmp.Or(e.runtime, attached.Version), where)
			}
		}
	}
	line("go", "%s %s/%s", goruntime.Version(), goruntime.GOOS, goruntime.GOARCH)
	line("replay", "%s", e.replay())
	return s.String()
}
