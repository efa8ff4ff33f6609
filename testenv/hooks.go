package testenv

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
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

func (p privateEnv) BeforeFault(step func()) {
	done := false
	p.BeforeEachFault(func() {
		p.e.t.Helper()
		if !done {
			done = true
			step()
		}
	})
}

func (p privateEnv) BeforeEachFault(step func()) {
	p.e.beforeEachFault = append(p.e.beforeEachFault, step)
}

func (p privateEnv) AtEnd(step func())            { p.e.atEnd = append(p.e.atEnd, step) }
func (p privateEnv) HasBusyClient() bool          { return len(p.e.busy) > 0 }
func (p privateEnv) FaultIsActive() bool          { return p.e.faults.AnyActive() }
func (p privateEnv) ReportTrait(t evidence.Trait) { p.e.attrJSON(evidence.TraitsAttr, t) }
func (p privateEnv) RequireMeeting()              { p.e.faults.Strict = true }
func (p privateEnv) AwaitMeeting()                { p.e.awaitMeeting() }

func (p privateEnv) Faults() *lifecycle.Faults { return &p.e.faults }
func (p privateEnv) ClaimGroup(name string)    { p.e.claimedGroups.Store(name, true) }

func (p privateEnv) HitBrokers() bool {
	return p.e.faults.Any(func(i *lifecycle.Injection) bool { return i.OfBroker })
}

func (p privateEnv) WithWitness(claim string, probe func(context.Context) error) (restore func()) {
	e, former := p.e, p.e.witness
	switch {
	case probe == nil:
		e.witness = nil
	case e.faults.AnyActive():
		e.witness = &witness{claim: claim, bypasses: true, probe: Independent(probe)}
	default:
		e.witness = &witness{claim: claim, bypasses: true, probe: Independent(inOrder(probe, e.readiness(claim).probe))}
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

// handle gives the field in Broker a name that is not exported.
type handle = hooks.Handle

// newSelection returns a Broker that has no nodes yet.
func newSelection(l *lease, name string) *Broker {
	b := &Broker{lease: l, name: name, links: map[string]*link.Link{}}
	b.handle = hooks.NewHandle(privateBroker{b})
	return b
}

// privateBroker implements hooks.Broker.
type privateBroker struct{ b *Broker }

func (p privateBroker) Frames() *framing.Rules   { return p.b.plan.frames() }
func (p privateBroker) ClientConnections() int64 { return p.b.clientCounts().Connected }
func (p privateBroker) HeldSockets() int         { return link.Held(slices.Collect(maps.Values(p.b.links))...) }

func (p privateBroker) NewLinks(faults link.Inspector) (map[string]*link.Link, error) {
	return p.b.plan.newLinks(faults)
}

func (p privateBroker) CacheLookups() (stop func()) {
	if cache := p.b.plan.cache; cache != nil {
		return cache.Use()
	}
	return func() {}
}
