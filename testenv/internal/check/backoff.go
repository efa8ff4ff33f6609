package check

import (
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// A client that backs off stays below these rates on any machine, since load only slows it down.
const (
	attemptsPerSecond = 100 // for each client
	attemptsPerRecord = 5
	// dialsPerTry allows for the immediate redials of a library: franz-go dials three times if its connection is reset.
	dialsPerTry = 3
	// usualPool is the fewest workers that are assumed to call a dependency.
	usualPool = 100
	// reconnectsPerSecond is more than twice the rate of a constant pause of 100 ms.
	reconnectsPerSecond = 25
)

// MinLoop is the fewest attempts that look like a loop.
const MinLoop = 16

// Rate is the number of one kind of attempts, with its limit.
type Rate struct {
	Unit            string
	Attempts, Limit int
}

// Rates returns each count of a sample with its limit. Each call may cost some attempts. Each message may get its own error, as
// when a consumer commits its backlog message by message.
func Rates(r history.Retries) []Rate {
	records := r.Calls + r.Messages
	return []Rate{
		{"failed connections", r.FailedDials, attemptLimit(dialsPerTry*r.Took, r.Clients, r.Calls)},
		{"error responses", r.Errors, attemptLimit(r.Took, r.Clients, records)},
		{"connections and requests", r.Requests, attemptLimit(r.Took, r.Clients, records)},
		{"reconnects", r.Reconnects, int(r.Took.Seconds() * reconnectsPerSecond)},
		{"failed connections", r.DependencyDials, attemptLimit(r.Took, dialsPerTry*max(1, r.Clients), records)},
		{"calls without a pause", r.DependencyCalls, attemptLimit(r.Took, max(usualPool, r.Clients), records)},
	}
}

// attemptLimit adds a second for immediate first retries.
func attemptLimit(took time.Duration, clients, records int) int {
	return int((took.Seconds()+1)*attemptsPerSecond)*clients + records*attemptsPerRecord
}

func (r Rate) isExceeded() bool { return r.Attempts > r.Limit }

// IsStorm reports whether a sample has more attempts than a client makes that backs off.
func IsStorm(r history.Retries) bool { return seq.Count(Rates(r), Rate.isExceeded) > 0 }

// MayHideStorm reports whether a sample is no storm, but would be one without the time that the clients were stalled. Such a
// sample proves nothing, because only the clients' own pauses show that they back off.
func MayHideStorm(r history.Retries) bool {
	if IsStorm(r) || r.Took <= 0 {
		return false
	}
	r.DependencyCalls += r.DoubtfulCalls
	own := 1 - r.Stalled.Seconds()/r.Took.Seconds()
	return slices.ContainsFunc(Rates(r), func(rate Rate) bool {
		return rate.Attempts >= MinLoop && float64(rate.Attempts) > own*float64(rate.Limit)
	})
}

// storm returns the counts of the latest sample of retries that exceed their limits.
func storm(v *View) []Violation {
	if len(v.Retries) == 0 {
		return nil
	}
	r := *v.Retries[len(v.Retries)-1]
	return seq.Map(seq.Filter(Rates(r), Rate.isExceeded), func(rate Rate) Violation {
		text := fmt.Sprintf("%d %s in %v; the limit is %d", rate.Attempts, rate.Unit, r.Took.Round(time.Millisecond), rate.Limit)
		return Violation{Text: seq.When(r.Fault != "", r.Fault+": ") + text}
	})
}
