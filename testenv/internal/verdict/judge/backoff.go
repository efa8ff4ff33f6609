package judge

import (
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/retries"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

const (
	backOffClaim = "the client backs off between retries"
	// minClients allows for one client that tries its seeds as well as its broker.
	minClients = 3
	// dialsPerTry allows for the immediate redials of a library: franz-go dials three times if its connection is reset.
	dialsPerTry = 3
)

// judgeBackOff checks the rate of the client's failed connections and requests during each fault.
func (j *Judge) judgeBackOff() (end error) {
	j.t.Helper()
	requests := j.leases.Tally().Read()
	messages := int(requests.Confirmed + requests.Deliveries.Count())
	callers := int(j.goroutines.callers.Load())
	for _, i := range j.faults.All() {
		if i.Read == nil {
			continue
		}
		for _, w := range attemptsOf(i.Observe(), callers, messages) {
			if end := j.requireBackOff(i.Name, w); end != nil {
				return end
			}
		}
	}
	return j.judgeRedials()
}

// judgeRedials checks the rate of the connections during each cut of a link to a dependency.
func (j *Judge) judgeRedials() (end error) {
	j.t.Helper()
	if !j.JudgesClient() {
		return nil
	}
	for _, d := range j.leases.Dependencies() {
		for _, o := range d.Outages() {
			w := j.windowOf(o, "failed connections", dialsPerTry*max(1, o.Callers))
			if end := j.requireBackOff("the link to "+d.Name+" is cut", w); end != nil {
				return end
			}
		}
	}
	return nil
}

// attemptsOf returns a window of the failed connections during a fault, and one of the error responses. The links cannot
// count the clients, so each connection and each of the service's goroutines stands for one. Each message that the clients
// have sent or received may get its own error, as when a consumer commits its backlog message by message.
func attemptsOf(o lifecycle.Observation, callers, messages int) []monitor.Window {
	end := o.Now
	if o.End != nil {
		end = *o.End
	}
	took := end.At.Sub(o.Start.At)
	during := end.All.Since(o.Start.All)
	clients := max(minClients, o.Start.Connections, callers)
	calls := int(end.FailedCalls - o.Start.FailedCalls + end.Activity - o.Start.Activity)
	dials := monitor.Window{Unit: "failed connections", Took: took, Attempts: int(during.Lost + during.FailedDials)}
	dials.Limit = monitor.AttemptLimit(dialsPerTry*took, clients, calls)
	requests := monitor.Window{Unit: "error responses", Took: took, Attempts: int(during.Errors)}
	requests.Limit = monitor.AttemptLimit(took, clients, calls+messages)
	return []monitor.Window{dials, requests}
}

// RequireBackOffOfCalls checks the retries during an outage of a dependency. The limit always allows for a pool of workers.
func (j *Judge) RequireBackOffOfCalls(fault string, o retries.Outage) (end error) {
	j.t.Helper()
	if !j.hasClient() {
		return nil
	}
	const usualPool = 100
	return j.requireBackOff(fault, j.windowOf(o, "calls without a pause", max(usualPool, o.Callers)))
}

// windowOf returns the retries of an outage, with the limit for a number of workers.
func (j *Judge) windowOf(o retries.Outage, unit string, workers int) monitor.Window {
	took := max(0, o.Latest.Sub(o.Began)-o.Held)
	limit := monitor.AttemptLimit(took, workers, int(j.countSetAside(o)))
	return monitor.Window{Unit: unit, Took: took, Attempts: o.Retries, Limit: limit}
}

// countSetAside returns how often the service may have tried a message during an outage, and have continued with the next one.
// A backlog alone does not count, because a loop may be retrying its first message. A service that has set messages aside
// receives them again, or never handles them, or keeps them in memory and rests when it has tried them all.
func (j *Judge) countSetAside(o retries.Outage) int64 {
	deliveries := j.leases.Tally().Read().Deliveries
	handled := j.Handled()
	var repeated, repeatedSince int64
	for _, s := range j.leases.Tally().Streams() {
		repeated += s.Repeated.Count()
		repeatedSince += s.Repeated.Since(o.Began).Count()
	}
	// The links may count a batch as one message.
	perDelivery := max(1, handled/max(1, deliveries.Count()-repeated))
	notHandled := max(deliveries.Count()-handled, repeatedSince*perDelivery)
	backlog := max(deliveries.Count(), handled) - o.Handled
	return notHandled + int64(o.Rests)*max(0, backlog)
}

func (j *Judge) requireBackOff(fault string, w monitor.Window) (end error) {
	j.t.Helper()
	if w.Attempts >= monitor.MinLoop {
		j.record.Note("%s: %d %s; the limit is %d", fault, w.Attempts, w.Unit, w.Limit)
	}
	err := w.NoStorm(j.scope.Context())
	if err == nil {
		return nil
	}
	err = &evidence.HintedError{Err: fmt.Errorf("%s: %w", fault, err), Hint: "pause after each error, for example for 100 ms"}
	signs := verdict.Signs{ClientAct: "the pace of its retries is its own"}
	return j.failByAct(evidence.BackOffCheck, backOffClaim, WithSigns(signs, WithSymptom(evidence.Violation, err)))
}
