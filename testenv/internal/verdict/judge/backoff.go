package judge

import (
	"context"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/retries"
)

// minClients allows for one client that tries its seeds as well as its broker.
const minClients = 3

// judgeBackOff checks the rate of the client's failed connections and requests during each fault, and that of its
// connections during each cut of a link to a dependency.
func (j *Judge) judgeBackOff() (end error) {
	j.t.Helper()
	if !j.judgesSamples(check.RetriesBackOff) {
		return nil
	}
	all := slices.Clone(j.retries)
	for _, i := range j.faults.All() {
		if i.Retries != nil {
			all = append(all, j.retriesDuring(i))
		}
	}
	if j.WatchesClient() {
		all = append(all, j.redials()...)
	}
	for _, r := range all {
		if end := j.requireBackOff(r); end != nil {
			return end
		}
	}
	return nil
}

// NoteRetries adds the attempts that a workload has counted to those that are judged at the end.
func (j *Judge) NoteRetries(r history.Retries) { j.retries = append(j.retries, r) }

// WatchRetries watches the failed connections and the error responses on the links from now on.
func (j *Judge) WatchRetries(ctx context.Context) *retries.Watch {
	links := j.leases.Links()
	return retries.StartWatch(ctx, func() (failures int) {
		for _, l := range links {
			c := l.Clients()
			failures += int(c.Lost + c.FailedDials + c.Errors)
		}
		return failures
	})
}

// retriesDuring returns the failed connections and the error responses during a fault. The links cannot count the clients,
// so each connection and each of the service's goroutines stands for one.
func (j *Judge) retriesDuring(i *lifecycle.Injection) history.Retries {
	o := i.Observe()
	end := o.Now
	if o.End != nil {
		end = *o.End
	}
	during := end.All.Since(o.Start.All)
	requests := j.leases.Tally().Read()
	return history.Retries{
		Fault:       i.Name,
		Took:        end.At.Sub(o.Start.At),
		Stalled:     i.Retries.Stalled(),
		Clients:     max(minClients, o.Start.Connections, int(j.goroutines.callers.Load())),
		Calls:       int(end.FailedCalls - o.Start.FailedCalls + end.Activity - o.Start.Activity),
		Messages:    int(requests.Confirmed + requests.Deliveries.Count()),
		FailedDials: int(during.Lost + during.FailedDials),
		Errors:      int(during.Errors),
	}
}

// redials returns the connections during each cut of a link to a dependency.
func (j *Judge) redials() (all []history.Retries) {
	for _, d := range j.leases.Dependencies() {
		for _, o := range d.Outages() {
			r := j.retriesOf("the link to "+d.Name+" is cut", o)
			r.DependencyDials = o.Retries
			all = append(all, r)
		}
	}
	return all
}

// RequireBackOffOfCalls checks the retries during an outage of a dependency.
func (j *Judge) RequireBackOffOfCalls(fault string, o retries.Outage) (end error) {
	j.t.Helper()
	if !j.hasClient() {
		return nil
	}
	r := j.retriesOf(fault, o)
	r.DependencyCalls = o.Retries
	r.DoubtfulCalls = o.Doubtful
	return j.requireBackOff(r)
}

// retriesOf returns the circumstances of the outage of a dependency.
func (j *Judge) retriesOf(fault string, o retries.Outage) history.Retries {
	return history.Retries{
		Fault: fault, Took: max(0, o.Latest.Sub(o.Began)-o.Held), Stalled: o.Stalled, Clients: o.Callers, Messages: int(j.countSetAside(o)),
	}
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

// requireBackOff checks the retries during one fault.
func (j *Judge) requireBackOff(r history.Retries) (end error) {
	j.t.Helper()
	for _, rate := range check.Rates(r) {
		if rate.Attempts >= check.MinLoop {
			j.record.Note("%s: %d %s; the limit is %d", r.Fault, rate.Attempts, rate.Unit, rate.Limit)
		}
	}
	j.sampler().AddRetries(r)
	if check.MayHideStorm(r) {
		j.NotChecked(check.RetriesBackOff.ID, r.Fault+": the pauses between the retries are no longer than the delays of this "+
			"overloaded machine, so run fewer tests at a time")
		return nil
	}
	return j.judgeSamples(check.RetriesBackOff)
}
