package tally

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// stillOccurs reports whether the broker has kept responding with these errors since the latest fault.
func (r Reading) stillOccurs(e Errors, w Window) bool {
	recent := e.Since(w.Ended)
	entry := r.named(e.Kind.Name)
	switch {
	case entry.Succeeded.After(e.Latest().At):
		return len(recent) >= manyErrors && recent.ContinuesAt(w.Now, time.Second)
	case entry.isHeldAfter(e) && poll.Between(entry.Asked, w.Now) > settleFor:
		return false
	}
	return len(recent) > 1 && recent.ContinuesAt(w.Now, Pause)
}

// isRoutine reports whether the client repeatedly got these errors while it was healthy, as for a topic that does not
// exist.
func (e Errors) isRoutine(w Window) bool {
	before := e.Until(w.Began)
	return len(before) > 2 && before.ContinuesAt(w.Began, 0)
}

// lasting returns the errors that began with a fault, and still occur.
func (r Reading) lasting(w Window) []Errors {
	return slices.DeleteFunc(slices.Clone(r.Errors), func(e Errors) bool { return e.isRoutine(w) || !r.stillOccurs(e, w) })
}

// isNeglected reports whether the client fails to send the [Code.Remedy] of a recurring error. A remedy sent only
// during the first half of the errors does not count.
func (r Reading) isNeglected(e Errors, w Window) bool {
	if e.Code.Stale || e.Code.Remedy == "" {
		return e.Code.Stale
	}
	first := e.Since(w.Ended)[0].At
	halfway := first.Add(e.Latest().At.Sub(first) / 2)
	remedy := r.named(e.Code.Remedy)
	return remedy.Unanswered.IsZero() && remedy.Asked.Before(halfway)
}

// disabling returns a [Code.Disables] error that has left the client without service, because the client has not sent
// its remedy since the fault.
func (r Reading) disabling(w Window) (_ Errors, found bool) {
	for _, e := range r.Errors {
		worked := r.named(e.Kind.Name).Succeeded
		since := e.Since(Later(worked, w.Ended))
		lacksRemedy := r.named(e.Code.Remedy).Asked.Before(Later(worked, w.Began))
		if e.Code.Disables && lacksRemedy && len(since) > 0 && poll.Between(since[0].At, w.Now) > Pause {
			return e, true
		}
	}
	return Errors{}, false
}

// Neglect describes a recurring error whose [Code.Remedy] the client does not send, as a clause for a failure message,
// or returns "". It cannot tell the requests of several groups apart.
func (r Reading) Neglect(w Window) string {
	if len(r.Groups) > 1 {
		return ""
	}
	if e, found := r.disabling(w); found {
		return fmt.Sprintf("%s has got %s, and it does not send %s", e.Kind.Name, e.Code.Name, e.Code.Remedy)
	}
	for _, e := range r.lasting(w) {
		switch {
		case !r.isNeglected(e, w) || e.Latest().At.Sub(e.Since(w.Ended)[0].At) < Pause:
		case e.Code.Stale:
			return fmt.Sprintf("it keeps sending %s with a generation that the broker has rejected with %s", e.Kind.Name, e.Code.Name)
		default:
			return fmt.Sprintf("%s keeps getting %s, and it does not send %s", e.Kind.Name, e.Code.Name, e.Code.Remedy)
		}
	}
	return ""
}

// Rejection describes a request that the broker keeps rejecting although the client reacts correctly, as a clause, or
// returns "". A redirect does not count.
func (r Reading) Rejection(w Window) string {
	if _, isExplained := r.disabling(w); isExplained {
		return ""
	}
	for _, e := range r.lasting(w) {
		if !e.Code.Redirects && !r.isNeglected(e, w) {
			return fmt.Sprintf("the client keeps sending %s, and keeps getting %s", e.Kind.Name, e.Code.Name)
		}
	}
	return ""
}

// FinalRejection returns the request whose last attempt after the latest fault got a [Code.Final] error, and a clause
// that says so. Both are empty if there is none. A success shortly after the error does not count, because a topic's
// partitions make their attempts at about the same time.
func (r Reading) FinalRejection(w Window) (request, clause string) {
	for _, e := range r.Errors {
		at := e.Latest().At
		isLastAttempt := at.After(w.Ended) && r.named(e.Kind.Name).Succeeded.Before(at.Add(settleFor))
		if e.Code.Final && !e.isRoutine(w) && isLastAttempt {
			const format = "the broker has rejected the client's last %s with %s, and no fresh client has repeated that request"
			return e.Kind.Name, fmt.Sprintf(format, e.Kind.Name, e.Code.Name)
		}
	}
	return "", ""
}

// HasSucceeded reports whether a kind of request has succeeded after a time.
func (r Reading) HasSucceeded(request string, since time.Time) bool {
	return r.named(request).Succeeded.After(since)
}

// Silence describes a request that has had no response since the latest fault, or returns "". It ignores polls. It also
// ignores sends, because Pulsar drops those of a producer that it has closed.
func (r Reading) Silence(w Window) string {
	for _, e := range r.Entries {
		isLate := e.Unanswered.After(Later(w.Ended, e.Succeeded)) && poll.Between(e.Unanswered, w.Now) > responseLimit
		if isLate && e.Role != Receive && e.Role != Send {
			return fmt.Sprintf("the broker has not responded to %s for %v", e.Name, poll.Between(e.Unanswered, w.Now).Round(time.Second))
		}
	}
	return ""
}

// Throttling describes a throttle time that has not passed yet, or returns "".
func (r Reading) Throttling(w Window) string {
	if r.Throttle.Ends.Before(w.Now) {
		return ""
	}
	return fmt.Sprintf("a response to %s had a throttle time of %v", r.Throttle.Request, r.Throttle.For)
}

// HasReplayed reports whether messages that were acknowledged before any fault were delivered again, without a seek.
func (r Reading) HasReplayed(w Window) bool {
	return !r.Replayed.IsZero() && cmp.Or(w.Began, w.Now).Sub(r.Replayed) >= settleFor && r.Rewound.IsZero()
}

// HasSought reports whether a client has moved its position since the first fault began, and acknowledged messages
// have then come again.
func (r Reading) HasSought(w Window) bool { return r.SoughtReplays > 0 && r.Sought.After(w.Began) }

// Seek describes [Reading.HasSought], or returns "". It cannot tell the seeks of several groups apart.
func (r Reading) Seek(w Window) string {
	if !r.HasSought(w) || len(r.Groups) > 1 {
		return ""
	}
	return fmt.Sprintf("it has sent SEEK or UNSUBSCRIBE, and has then got %s again",
		evidence.Plural(r.SoughtReplays, "acknowledged message"))
}

// IsStarved reports whether a consumer keeps sending [Kind.Dispatched] polls that do not fail, and gets no message.
func (r Reading) IsStarved(w Window) bool {
	polls := r.Of(Receive)
	isOpen := func(e Entry) bool { return e.Role == Receive && !e.Unanswered.IsZero() }
	keepsAsking := poll.Between(polls.Asked, w.Now) < Pause || slices.ContainsFunc(r.Entries, isOpen)
	onlyFails := func(e Errors) bool { return e.Kind.Role == Receive && polls.Succeeded.Before(e.Since(w.Ended)[0].At) }
	isDispatched := func(e Entry) bool { return e.Role == Receive && e.Dispatched && e.Asked.After(w.Ended) }
	return keepsAsking && slices.ContainsFunc(r.Entries, isDispatched) && !slices.ContainsFunc(r.lasting(w), onlyFails) &&
		poll.Between(r.Delivered, w.Now) > Pause
}

// HasStopped reports whether the clients no longer send the requests with a role, although nothing keeps them from it.
func (r Reading) HasStopped(w Window, role Role) bool { return r.hasStoppedAfter(r.Of(role), w) }

// HasLeft reports whether a Pulsar subscription has lost its consumers, and nothing keeps them from subscribing again.
func (r Reading) HasLeft(w Window, subscription string) bool {
	consumers, hadOne := r.Consumers[subscription]
	return hadOne && consumers == 0 && r.hasStoppedAfter(Entry{Asked: r.Resumed}, w)
}

// GrantsNoPermits reports whether the Pulsar consumers of a source have asked for no message since they subscribed,
// although nothing keeps them from it.
func (r Reading) GrantsNoPermits(w Window, source Source) bool {
	return r.hasStoppedAfter(Entry{Asked: r.WithoutPermits[source]}, w)
}

// HasAbandoned reports whether a Kafka consumer's fetches leave out a partition that is assigned to it, although
// nothing prevents it from fetching that partition. Errors do not name their partition, so any later error excuses the
// consumer, except an error of a heartbeat, a commit or a join.
func (r Reading) HasAbandoned(w Window, d Demand) bool {
	mayPreventFetch := func(e Errors) bool {
		isOfGroup := e.Kind.Role == Heartbeat || e.Kind.Role == Acknowledge || e.Kind.Waits
		return !isOfGroup && !e.Latest().At.Before(d.Asked)
	}
	fetchesOthers := r.Of(Receive).Asked.Sub(cmp.Or(d.Asked, d.Assigned)) >= Pause
	return !d.Assigned.IsZero() && fetchesOthers && !slices.ContainsFunc(r.Errors, mayPreventFetch) &&
		r.hasStoppedAfter(Entry{Asked: Later(d.Asked, d.Assigned)}, w)
}

// StaysBefore reports whether a Kafka consumer keeps fetching an offset before the start of its partition, and does not
// ask where that start is.
func (r Reading) StaysBefore(w Window, d Demand, start int64) bool {
	isIgnored := func(e Errors) bool {
		return e.Code.Name == "OFFSET_OUT_OF_RANGE" && e.Latest().At.Sub(e.Since(w.Ended)[0].At) > Pause
	}
	return !d.Assigned.IsZero() && d.Offset < start && poll.Between(d.Asked, w.Now) < Pause &&
		r.named("ListOffsets").Asked.Before(w.Began) && slices.ContainsFunc(r.lasting(w), isIgnored)
}

// hasStoppedAfter reports whether the clients have been idle for at least Pause since the request last, and nothing
// explains that: no error, throttle, empty assignment or pending request.
func (r Reading) hasStoppedAfter(last Entry, w Window) bool {
	idleSince := Later(Later(last.Asked, last.Succeeded), Later(w.Ended, r.Throttle.Ends))
	isFinal := func(e Errors) bool {
		return e.Code.Final && !e.isRoutine(w) && e.Latest().At.After(Later(w.Began, last.Worked))
	}
	mayBeToldToStop := r.IsUnassigned || len(r.lasting(w)) > 0 || slices.ContainsFunc(r.Errors, isFinal)
	if r.Unreadable || mayBeToldToStop || last.Asked.IsZero() || poll.Between(idleSince, w.Now) < Pause {
		return false
	}
	return !slices.ContainsFunc(r.Entries, func(e Entry) bool {
		switch {
		case e.OneWay:
			return false
		case e.Directs && e.Asked.After(Later(w.Ended, last.Asked)):
			return true
		case !e.Unanswered.IsZero():
			return e.IsStuck(w)
		}
		return e.Asked.After(Later(w.Ended, e.Succeeded)) && !r.lacksRemedy(e)
	})
}

// IsStuck reports whether an open request may hold its client up. A busy client often has one on its way, so it counts only
// if it is slow, or if none of its kind has succeeded since the latest fault.
func (e Entry) IsStuck(w Window) bool {
	return !e.Unanswered.IsZero() && (poll.Between(e.Unanswered, w.Now) > settleFor || e.Succeeded.Before(w.Ended))
}

// lacksRemedy reports whether the latest request of a kind got an error whose remedy the client has not sent.
func (r Reading) lacksRemedy(e Entry) bool {
	return slices.ContainsFunc(r.Errors, func(errs Errors) bool {
		at := errs.Latest().At
		isNeglected := errs.Code.Stale || errs.Code.Remedy != "" && r.named(errs.Code.Remedy).Asked.Before(at)
		return errs.Kind == e.Kind && !at.Before(e.Asked) && isNeglected
	})
}

// HasFailed reports whether a request with a role has got an error that the latest fault does not explain.
func (r Reading) HasFailed(w Window, role Role) bool {
	return slices.ContainsFunc(r.Errors, func(e Errors) bool {
		isRoutine := e.Code.Remedy != "" && !r.stillOccurs(e, w)
		return e.Kind.Role == role && !isRoutine && e.Latest().At.After(w.Ended.Add(settleFor))
	})
}
