package testenv

import (
	"github.com/brokerfault/brokerfault/testenv/internal/engine/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/system/logfile"
)

// privateEnv implements hooks.Env. On Env itself, the methods would become part of the API.
type privateEnv struct{ e *Env }

func (p privateEnv) KeepHistory(h *history.History)    { p.e.histories = append(p.e.histories, h) }
func (p privateEnv) History() *history.History         { return p.e.latestHistory() }
func (p privateEnv) IsListed(check, claim string) bool { return p.e.isListed(check, claim) }
func (p privateEnv) RecordRecovery(r hooks.Recovery)   { p.e.recordReading(r) }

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
