package tally

import (
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

const (
	// Pause exceeds the interval between a running client's heartbeats, fetches or retries.
	Pause = 6 * time.Second
	// responseLimit exceeds a healthy broker's response time, except for long polls.
	responseLimit = 10 * time.Second
	// heartbeatLimit exceeds any client's heartbeat interval.
	heartbeatLimit = 65 * time.Second
	// settleFor is how long an acknowledgement takes to be safe from a network fault.
	settleFor = time.Second
	// manyErrors is how many errors it takes to count as recurring while other requests of their kind succeed.
	manyErrors = 5
)

// Window holds the times of a test's faults, and the current time. Without a fault, Began and Ended are zero.
type Window struct {
	// Began is when the first fault began. Ended is when the recovery budget after the latest fault started.
	Began, Ended, Now time.Time
}

// Of returns the times of the latest request and the latest success among the requests with a role.
func (r Reading) Of(role Role) (latest Entry) {
	for _, e := range r.Entries {
		if e.Role == role {
			latest.Asked = Later(latest.Asked, e.Asked)
			latest.Succeeded = Later(latest.Succeeded, e.Succeeded)
			latest.Worked = Later(latest.Worked, e.Worked)
		}
	}
	return latest
}

func (r Reading) named(name string) Entry {
	return seq.Find(r.Entries, func(e Entry) bool { return e.Name == name })
}

// Later returns the later of two times.
func Later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// Progress is the state of the requests that worked before a fault.
type Progress int

const (
	// Working means that the requests succeed again, or that the client no longer needs them.
	Working Progress = iota
	// Failing means that some requests have only failed since the fault, and the recovery budget has not expired.
	Failing
	// Overdue is like Failing, but the budget has expired.
	Overdue
)

// Progress applies the rule that what worked before a fault works again after it. It returns the errors that break it.
//
// A role breaks the rule if it has only failed since the fault, for longer than the budget, while the client keeps
// trying. Heartbeats also break it if they have stopped after an error while messages keep arriving. Package commits
// judges acknowledgements that have stopped, because that needs their timing. A request that the broker is still
// holding has not failed, and a member need not send heartbeats while the broker holds its join.
func (r Reading) Progress(w Window, budget time.Duration) (worst Progress, broken Errors) {
	for _, e := range r.Errors {
		worked := r.Of(e.Kind.Role).Worked // A late response to an earlier request proves no recovery.
		hasOnlyFailed := worked.Before(w.Ended) && e.Latest().At.After(Later(worked, w.Began))
		if !e.Kind.Role.Recurs() || worked.IsZero() || !hasOnlyFailed {
			continue
		}
		recent := e.Since(w.Ended)
		keepsFailing := recent.ContinuesAt(w.Now, Pause)
		failsUntil := w.Now
		if r.named(e.Kind.Name).isHeldAfter(e) {
			failsUntil = e.Latest().At
		}
		joined, isJoining := r.latestJoin()
		consumesWithoutHeartbeats := e.Kind.Role == Heartbeat && poll.Between(r.Delivered, w.Now) < Pause && !isJoining
		switch {
		case keepsFailing && len(recent) > 1 && poll.Between(recent[0].At, failsUntil) > budget:
			return Overdue, e
		case consumesWithoutHeartbeats && poll.Between(Later(w.Ended, joined), w.Now) > max(budget, heartbeatLimit):
			return Overdue, e
		case keepsFailing, consumesWithoutHeartbeats:
			worst = Failing
			broken = e
		}
	}
	return worst, broken
}

// isHeldAfter reports whether a request sent after these errors awaits its response.
func (e Entry) isHeldAfter(errs Errors) bool {
	return !e.Unanswered.IsZero() && e.Asked.After(errs.Latest().At)
}

// latestJoin returns when a join or a similar request last succeeded, and whether the broker is holding one now.
func (r Reading) latestJoin() (succeeded time.Time, isHeld bool) {
	for _, e := range r.Entries {
		if e.Waits {
			succeeded = Later(succeeded, e.Succeeded)
			isHeld = isHeld || !e.Unanswered.IsZero()
		}
	}
	return succeeded, isHeld
}

// SendsHaveCeased reports whether the clients sent messages steadily up to the first fault, and none after the latest.
func (r Reading) SendsHaveCeased(w Window) bool {
	hasSentIn := func(from, to time.Duration) bool {
		return len(r.Sends.Until(w.Began.Add(to)).Since(w.Began.Add(from))) > 0
	}
	wereSteady := hasSentIn(-time.Second, 0) && hasSentIn(-2*time.Second, -time.Second) && hasSentIn(-3*time.Second, -2*time.Second)
	return wereSteady && r.Sends.Latest().At.Before(w.Ended)
}
