package explore

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/costs"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

// The costs that are not tied to a single call or request.
const (
	constructorErrors, sendErrors, commitErrors = "constructor" + costs.Errors, "send" + costs.Errors, "commit" + costs.Errors
	// consumerErrors are those that a consumer reports, and runErrors those that end it.
	consumerErrors, runErrors = "consumer" + costs.Errors, "run" + costs.Errors
	// fatalErrors are those after which a service has to replace its producer.
	fatalErrors = "fatal" + costs.Errors
	// recoveryTime ends when a new record is sent or handled, and settleTime when a group has also committed it.
	recoveryTime, settleTime = "recovery" + costs.Time, "settle" + costs.Time
	// cancelTime is how long a call outlasts its context.
	cancelTime = "cancel" + costs.Time
	// otherTime is the duration of a custom call ([episode.Calls]).
	otherTime                   = "call" + costs.Time
	deliveredTwice, storedTwice = "delivery" + costs.Duplicates, "send" + costs.Duplicates
	// faultRetries counts the requests that a persistent fault fails: the first, and those in the last two thirds of its
	// duration.
	faultRetries = "fault" + costs.Retries
)

// silentDenials is how often a client may be denied before it has to tell the application. A token may just have been renewed.
const silentDenials = 2

// callTimes has the cost that each call's duration counts towards.
var callTimes = map[string]string{
	"the constructor": "constructor" + costs.Time, "Close": "close" + costs.Time, "Run": "stop" + costs.Time, "Flush": "flush" + costs.Time,
	"Send": "send" + costs.Time, "SendAsync": "send" + costs.Time, "Enqueue": "send" + costs.Time, "Transact": "send" + costs.Time,
	"Commit": "commit" + costs.Time, "CommitAsync": "commit" + costs.Time,
}

// costNames returns all costs that a kind of episode can have, except failures.
func (g generator) costNames(kind schedule.Kind) []string {
	names := []string{constructorErrors, recoveryTime, cancelTime, otherTime, faultRetries, costs.Unreported,
		callTimes["the constructor"], callTimes["Close"]}
	if kind == schedule.Consumer {
		names = append(names, commitErrors, consumerErrors, runErrors, settleTime, deliveredTwice, callTimes["Commit"], callTimes["Run"])
	} else {
		names = append(names, sendErrors, fatalErrors, storedTwice, callTimes["Send"], callTimes["Flush"])
	}
	for _, q := range g.requests {
		if q.Sent != nil {
			names = append(names, q.Name+costs.Requests)
		}
		if q.signsOff(kind) {
			names = append(names, q.Name+costs.Omissions)
		}
	}
	slices.Sort(names)
	return names
}

// countError counts an error, even one that the client returns by design. A rebalance can cause one without any fault.
// With a fatal fault, all errors are excused except a producer that stays broken. It reports whether the cost has
// risen.
func (r *run) countError(cost string, err error) bool {
	if err == nil {
		return false
	}
	if r.setup.Fatal && cost != fatalErrors {
		cost = costs.Excused
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.costs[cost]++
	if cost == r.plan.Bound.Cost && r.outcome.boundedError == nil {
		r.outcome.boundedError = err
	}
	return cost != costs.Excused
}

func (r *run) count(cost string, n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.costs[cost] += n
}

// signsOff reports whether a client sends the request while it closes.
func (q Request) signsOff(kind schedule.Kind) bool {
	return q.Sent != nil && q.Weights[kind] > 0 && slices.Contains(q.Causes, closeClient)
}

// countTime keeps the longest duration under a cost's name. began is on the responsiveTime clock.
func (r *run) countTime(cost string, began time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.costs[cost] = max(r.costs[cost], int((r.responsiveNow() - began).Milliseconds()))
}

func (r *run) totalCosts(paths []*Path) costs.Costs {
	r.mu.Lock()
	total := maps.Clone(r.costs)
	for _, f := range r.outcome.failures {
		total[failureCostName(f.check)]++
	}
	r.mu.Unlock()
	for _, p := range paths {
		for _, q := range r.requests {
			if q.Sent != nil {
				total[q.Name+costs.Requests] += q.Sent(p)
			}
		}
	}
	for _, q := range r.requests {
		// After a fault, a client may rightly close without waiting for its broker.
		if q.signsOff(r.plan.Kind) && total[q.Name+costs.Requests] == 0 && !r.triggers.fired.Load() {
			total[q.Name+costs.Omissions] = 1
		}
	}
	if r.denies && total[costs.Excused] == 0 {
		total[costs.Quiet] = 1
		if r.denials.Load() > silentDenials {
			total[costs.Unreported] = 1
		}
	}
	total[deliveredTwice] = history.Query(r.history, func(s *history.State) (n int) {
		for id := range s.All().IDs() {
			n += max(0, len(s.Record(id).Deliveries)-1)
		}
		return n
	})
	maps.DeleteFunc(total, func(name string, n int) bool { return n == 0 || r.allows(name) })
	return total
}

// allows reports whether the episode's faults entitle the client to any amount of a cost.
func (r *run) allows(cost string) bool {
	switch cost {
	case deliveredTwice, storedTwice:
		return r.forgets
	case callTimes["Close"], callTimes["Run"]:
		return !r.closesInOutage.Load() && r.triggers.fired.Load()
	}
	return false
}

// countStored counts stored duplicates, and excuses the errors of transactions that were committed after all: a client
// that cannot know the outcome is right to return an error.
func (p *producerRun) countStored(partitions [][]history.Stored) {
	seen := map[history.ID]bool{}
	for _, record := range slices.Concat(partitions...) {
		if seen[record.ID] {
			p.count(storedTwice, 1)
		} else if _, failed := p.costly.Load(record.ID); failed && p.plan.Kind == schedule.Transactions {
			p.count(sendErrors, -1)
		}
		seen[record.ID] = true
	}
}

// failureCostName returns the name of the cost that counts the failures of a check.
func failureCostName(c check.Check) string { return schedule.Word(c.ID) + costs.Failures }

// applyBound fails an episode that exceeds its schedule's cost bound. If that cost counts a check's failures, the new
// failure replaces them.
func (o *outcome) applyBound() {
	b := o.plan.Bound
	excess := failure{
		check:   check.CostsBounded,
		symptom: check.CostsBounded.Symptom,
		cause:   fmt.Sprintf("%s exceeds %d", b.Cost, b.Max),
		detail:  fmt.Sprint("it is ", o.costs[b.Cost]),
	}
	if o.boundedError != nil {
		excess.detail += fmt.Sprintf(", and the first is %.200q", o.boundedError)
	}
	counted := func(f failure) bool { return failureCostName(f.check) == b.Cost }
	if i := slices.IndexFunc(o.failures, counted); i >= 0 {
		excess.detail = o.failures[i].cause
		excess.result = o.failures[i].result
	}
	if o.costs[b.Cost] > b.Max {
		o.failures = append(slices.DeleteFunc(slices.Clone(o.failures), counted), excess)
	}
}

// SentFrames returns [Request.Sent] for a type of frames.
func SentFrames(frameType int) func(*Path) int {
	return func(p *Path) int { return int(p.Rules.Seen(frameType, link.Up)) }
}

func dials(p *Path) (n int) {
	for _, l := range p.allLinks() {
		n += int(l.Counts().Accepted)
	}
	return n
}
