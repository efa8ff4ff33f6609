package testenv

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/history"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/system/logfile"
)

// privateEnv implements hooks.Env. On Env itself, the methods would become part of the API.
type privateEnv struct{ e *Env }

func (p privateEnv) KeepHistory(h *history.History)    { p.e.histories = append(p.e.histories, h) }
func (p privateEnv) History() *history.History         { return p.e.latestHistory() }
func (p privateEnv) IsListed(check, claim string) bool { return p.e.isListed(check, claim) }

func (p privateEnv) RecordRecovery(r hooks.Recovery) {
	p.e.t.Helper()
	p.e.recordReading(r)
}

func (p privateEnv) BeforeFault(step func()) { p.e.beforeFault = append(p.e.beforeFault, step) }
func (p privateEnv) RequireMeeting()         { p.e.requiresMeeting = true }
func (p privateEnv) AwaitMeeting()           { p.e.awaitMeeting() }

func (p privateEnv) HitBrokers() bool {
	return slices.ContainsFunc(p.e.faults, func(i *Injected) bool { return i.fault.ofBroker })
}

func (p privateEnv) WithWitness(claim string, probe func(context.Context) error) (restore func()) {
	e, former := p.e, p.e.witness
	switch {
	case probe == nil:
		e.witness = nil
	case e.anyFaultActive():
		e.witness = &witness{claim: claim, probe: Independent(probe)}
	default:
		e.witness = &witness{claim: claim, probe: Independent(inOrder(probe, e.readiness(claim).probe))}
	}
	return func() { e.witness = former }
}

func (p privateEnv) Reject(format string, args ...any) {
	p.e.t.Helper()
	p.e.endUnproven(evidence.BadScenario, format, args...)
}

func (p privateEnv) Test() testing.TB                     { return p.e.t }
func (p privateEnv) HasFailures() bool                    { return len(p.e.failures.all) > 0 }
func (p privateEnv) Scaled(d time.Duration) time.Duration { return p.e.scaled(d) }

func (p privateEnv) Conclude(r hooks.Result) bool {
	p.e.t.Helper()
	c := p.e.Named(r.Check, r.Needs...)
	c.advisory = r.Advisory
	return c.conclude(r.Claim, r.Err)
}

func (p privateEnv) RecordFaults(name string, unproven error) {
	p.e.t.Helper()
	p.e.recordFaults(name, unproven)
}

func (p privateEnv) TrimLogs() {
	for _, b := range p.e.brokers {
		for _, n := range b.nodes {
			logfile.Trim(n.LogFile(), trimmedLog)
		}
	}
}
