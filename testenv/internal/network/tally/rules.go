package tally

import (
	"fmt"
	"slices"
	"time"
)

const (
	// Pause is more than the time between two heartbeats, fetches or retries of a client at work.
	Pause = 6 * time.Second
	// responseLimit is more than a healthy broker takes for a request that is no long poll.
	responseLimit = 10 * time.Second
	// heartbeatLimit is more than any client waits between two heartbeats.
	heartbeatLimit = 65 * time.Second
	// settleFor is how long an acknowledgement takes to be safe from a fault of the network.
	settleFor = time.Second
	// manyErrors is the number from which errors count although other requests of their kind succeed.
	manyErrors = 5
)

// Window has the times that the rules go by. Without a fault, Began and Ended are zero.
type Window struct {
	// Began is when the first fault began, and Ended since when the client has had to recover from the latest one.
	Began, Ended, Now time.Time
}

// Of returns the latest times of the entries with a role.
func (r Reading) Of(role Role) (latest Entry) {
	for _, e := range r.Entries {
		if e.Role == role {
			latest.Asked, latest.Succeeded = Later(latest.Asked, e.Asked), Later(latest.Succeeded, e.Succeeded)
		}
	}
	return latest
}

func (r Reading) named(name string) Entry {
	if i := slices.IndexFunc(r.Entries, func(e Entry) bool { return e.Name == name }); i >= 0 {
		return r.Entries[i]
	}
	return Entry{}
}

// Later returns the later of two times.
func Later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// Progress is what has become of the requests that worked before a fault.
type Progress int

const (
	// Working says that they work again, or that the client no longer has a use for them.
	Working Progress = iota
	// Failing says that some have only failed since the fault, and that the client still has time.
	Failing
	// Overdue says that this time is over.
	Overdue
)

// Progress applies the rule that what worked before a fault works again after it. It returns the errors that break it.
//
// A role breaks it if it has only failed since the fault, for longer than the budget, while the client keeps trying.
// Heartbeats also do if they have ceased after an error while messages keep arriving. Package commits judges
// acknowledgements that have ceased, because that needs their rhythm.
func (r Reading) Progress(w Window, budget time.Duration) (worst Progress, broken Errors) {
	for _, e := range r.Errors {
		worked := r.Of(e.Kind.Role).Succeeded
		hasOnlyFailed := worked.Before(w.Ended) && e.Latest().At.After(Later(worked, w.Began))
		if e.Kind.Role == Other || worked.IsZero() || !hasOnlyFailed {
			continue
		}
		recent := e.Since(w.Ended)
		keepsFailing := recent.continuesAt(w.Now, Pause)
		consumesWithoutHeartbeats := e.Kind.Role == Heartbeat && w.Now.Sub(r.Delivered) < Pause
		switch {
		case keepsFailing && len(recent) > 1 && w.Now.Sub(recent[0].At) > budget:
			return Overdue, e
		case consumesWithoutHeartbeats && w.Now.Sub(w.Ended) > max(budget, heartbeatLimit):
			return Overdue, e
		case keepsFailing, consumesWithoutHeartbeats:
			worst, broken = Failing, e
		}
	}
	return worst, broken
}

// SendsHaveCeased reports whether the clients sent messages steadily up to the first fault, and none after the latest.
func (r Reading) SendsHaveCeased(w Window) bool {
	hasSentIn := func(from, to time.Duration) bool {
		return len(r.Sends.Until(w.Began.Add(to)).Since(w.Began.Add(from))) > 0
	}
	wereSteady := hasSentIn(-time.Second, 0) && hasSentIn(-2*time.Second, -time.Second) && hasSentIn(-3*time.Second, -2*time.Second)
	return wereSteady && r.Sends.Latest().At.Before(w.Ended)
}

// stillOccurs reports whether the broker has kept responding with these errors since the latest fault.
func (r Reading) stillOccurs(e Errors, w Window) bool {
	recent := e.Since(w.Ended)
	if r.named(e.Kind.Name).Succeeded.After(e.Latest().At) {
		return len(recent) >= manyErrors && recent.continuesAt(w.Now, time.Second)
	}
	return len(recent) > 1 && recent.continuesAt(w.Now, Pause)
}

// isRoutine reports whether the client got these errors again and again while it was healthy, as for a topic that
// does not exist.
func (e Errors) isRoutine(w Window) bool {
	before := e.Until(w.Began)
	return len(before) > 2 && before.continuesAt(w.Began, 0)
}

// Rejection returns why the broker may be the reason that a client makes no progress, or "": it keeps rejecting a
// request that the client keeps making. An error that sends the client elsewhere does not count, nor one whose remedy the
// client has not tried.
func (r Reading) Rejection(w Window) string {
	for _, e := range r.Errors {
		if e.Code.Redirects || e.isRoutine(w) || !r.stillOccurs(e, w) {
			continue
		}
		if e.Code.Remedy == "" || r.named(e.Code.Remedy).Asked.After(e.Since(w.Ended)[0].At) {
			return fmt.Sprintf("the client keeps sending %s, and keeps getting %s", e.Kind.Name, e.Code.Name)
		}
	}
	return ""
}

// Silence returns the request that has had no response since the latest fault, as a clause, or "". Sends do not
// count, because Pulsar ignores those of a producer that it has closed.
func (r Reading) Silence(w Window) string {
	for _, e := range r.Entries {
		isLate := e.Unanswered.After(Later(w.Ended, e.Succeeded)) && w.Now.Sub(e.Unanswered) > responseLimit
		if isLate && !e.Waits && e.Role != Receive && e.Role != Send {
			return fmt.Sprintf("the broker has not responded to %s for %v", e.Name, w.Now.Sub(e.Unanswered).Round(time.Second))
		}
	}
	return ""
}

// Replay returns why the broker may be the reason for duplicates, or "": it has delivered messages that were
// acknowledged before any fault, and the client has not asked for them again.
func (r Reading) Replay(w Window) string {
	calmUntil := w.Began
	if calmUntil.IsZero() {
		calmUntil = w.Now
	}
	if r.Replays == 0 || calmUntil.Sub(r.Replayed) < settleFor || !r.Rewound.IsZero() {
		return ""
	}
	return fmt.Sprintf("the broker has delivered acknowledged messages again (%d), and the client has not asked for them", r.Replays)
}

// IsStarved reports whether a consumer keeps asking for messages, and the broker keeps responding without any.
func (r Reading) IsStarved(w Window) bool {
	polls := r.Of(Receive)
	isOpen := func(e Entry) bool { return e.Role == Receive && !e.Unanswered.IsZero() }
	keepsAsking := w.Now.Sub(polls.Asked) < Pause || slices.ContainsFunc(r.Entries, isOpen)
	return keepsAsking && polls.Asked.After(w.Ended) && w.Now.Sub(r.Delivered) > Pause
}
