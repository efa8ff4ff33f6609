package testenv

import (
	"encoding/json"
	"flag"
	"slices"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// terse reports whether a person reads the test's output. go test -json, and code that wraps the
// test, get every attribute and every step.
func (e *Env) terse() bool {
	_, direct := e.t.(*testing.T)
	v := flag.Lookup("test.v")
	return direct && (v == nil || v.Value.String() != "test2json") && !e.settings.List
}

// terseAttrs are the attributes that plain go test -v prints.
var terseAttrs = []string{"case", "verdict", "at_fault", "reason_kind", "reason"}

// attr records an attribute of the test, whatever its content and length.
func (e *Env) attr(key, value string) {
	if !e.terse() || slices.Contains(terseAttrs, key) {
		evidence.Attrs(e.t.Name(), key, value, e.t.Attr)
	}
}

func (e *Env) attrJSON(key string, value any) {
	text, err := json.Marshal(value)
	if err != nil {
		e.t.Errorf("record the attribute %s: %v", key, err)
	}
	e.attr(key, string(text))
}

// attrChecks records failed checks, with each text on one line.
func (e *Env) attrChecks(key string, checks []evidence.FailedCheck) {
	for i := range checks {
		f := &checks[i]
		for _, text := range []*string{&f.Claim, &f.Reason, &f.Fault, &f.Expected, &f.Observed, &f.Responsible, &f.Hint} {
			*text = evidence.OneLine(*text)
		}
	}
	if len(checks) > 0 {
		e.attrJSON(key, checks)
	}
}

// trace records a routine step in the timeline. It is logged only for programs.
func (e *Env) trace(w *evidence.Wait, kind, format string, args ...any) {
	e.prepareForCrash(w, kind)
	if line := e.timeline.AddWait(w, kind, format, args...); !e.terse() {
		e.t.Helper()
		e.t.Log(line)
	}
}

// prepareForCrash reports the replay command and the faults before a step, because a panic on a client's
// goroutine ends the process without the clean-up.
func (e *Env) prepareForCrash(step *evidence.Wait, kind string) {
	if e.terse() {
		return
	}
	if len(e.brokers) != e.brokersInReplay || kind == "fault" && e.faults.Latest() == nil {
		e.brokersInReplay = len(e.brokers)
		e.attr("replay", e.replay())
	}
	if kind == "fault" {
		d := e.timeline.Details()
		d.Faults = append(d.Faults, evidence.Span{Name: step.Name})
		e.attr("faults", d.FaultNames())
	}
}

// noticeable is the duration from which a wait is worth showing.
const noticeable = time.Second

// announce reports a wait to faultgate's progress display, unless done is called soon.
func (e *Env) announce(what string) (done func()) {
	if _, direct := e.t.(*testing.T); !direct || e.terse() {
		return func() {}
	}
	reported := make(chan struct{})
	timer := time.AfterFunc(noticeable, func() {
		defer close(reported)
		e.attr("waits_for", what)
	})
	return func() {
		if !timer.Stop() {
			<-reported
		}
	}
}
