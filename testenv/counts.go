package testenv

import (
	"maps"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/system/logkinds"
)

// maxLogKinds bounds a report. A client logs far fewer kinds of warnings.
const maxLogKinds = 60

// reportCounts records how often the client has sent each kind of request and logged each kind of line. Only a
// comparison reads them. Episodes have costs of their own.
func (e *Env) reportCounts() {
	e.t.Helper()
	if !keepGoing() || e.isEpisode() {
		return
	}
	report := func(family evidence.Family, name string, n int) {
		e.attrJSON(evidence.TraitsAttr, evidence.Trait{Name: name, Family: family, Count: n})
	}
	report(evidence.Duration, "duration in ms", int(time.Since(e.began).Milliseconds()))
	requests := e.clients.Requests()
	for _, name := range slices.Sorted(maps.Keys(requests)) {
		report(evidence.Requests, name+" requests", requests[name])
	}
	var logs []string
	e.logsLock.Lock()
	for _, log := range e.logs {
		logs = append(logs, log.String())
	}
	e.logsLock.Unlock()
	kinds := logkinds.Count(logs...)
	for _, kind := range kinds[:min(len(kinds), maxLogKinds)] {
		if kind.Warns {
			report(evidence.LogWarnings, kind.Text, kind.Lines)
		} else if kind.Lines >= evidence.MinLogLines {
			report(evidence.LogLines, kind.Text, kind.Lines)
		}
	}
}
