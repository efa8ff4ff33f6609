package judge

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

const (
	unreadable = "the links cannot read every connection: check the messages with a numbered topic"
	// usualBudget is the time allowed for a recovery if the case has set none.
	usualBudget = 30 * time.Second
	// CommitLimit is how long a consumer gets to commit what it has handled. Most commit every five seconds at the latest.
	CommitLimit = 7 * time.Second
	// tallyInterval is the time between two checks of the client's requests.
	tallyInterval = 200 * time.Millisecond
)

type requests struct {
	// skippedGroups are the consumer groups whose commits a workload checks instead of the judge.
	skippedGroups []string
	// probeNeedsBroker says that a fault has made the probe of a recovery fail or wait.
	probeNeedsBroker bool
}

// SkipGroup tells the judge that the caller checks a group's commits, so the judge does not.
func (j *Judge) SkipGroup(name string) {
	j.requests.skippedGroups = append(j.requests.skippedGroups, name)
}

// Budget returns the longest time that the case has given its client to recover, or a default.
func (j *Judge) Budget() time.Duration {
	return cmp.Or(j.faults.Clock.LongestBudget(), j.settings.Scaled(usualBudget))
}

func (j *Judge) window() tally.Window {
	w := tally.Window{Ended: j.faults.Clock.Start, Now: time.Now()}
	if all := j.faults.All(); len(all) > 0 {
		w.Began = all[0].Began
	}
	return w
}

// Requests returns the clients' requests as the proxies have seen them, and the time window to check.
func (j *Judge) Requests() (tally.Reading, tally.Window) { return j.leases.Tally().Read(), j.window() }

// RequireRequests checks that the requests that worked before a fault work again. It waits only while a request keeps
// failing or a commit is due, and fails the case when the budget expires.
func (j *Judge) RequireRequests(since time.Time, budget time.Duration) (end error) {
	j.t.Helper()
	isOfRequests := func(o evidence.Omission) bool { return o.Check == evidence.RequestsCheck }
	switch {
	case j.faults.Clock.Start.IsZero(), !j.JudgesClient(), !j.IsPassing():
		return nil
	case j.faults.IsInOutage(), j.IsCutOff():
		j.NotApplicable(evidence.RequestsCheck, "the case ends during its fault")
		return nil
	case j.leases.Tally().Read().Unreadable && j.record.History() != nil:
		j.NotApplicable(evidence.RequestsCheck, "the links cannot read every connection, so only the messages are checked")
		return nil
	case j.leases.Tally().Read().Unreadable:
		j.NotChecked(evidence.RequestsCheck, unreadable)
		j.NotChecked(check.ConsumerKeepsCommitting.ID, unreadable)
		return nil
	case !slices.ContainsFunc(j.omissions.pendingSkips(), isOfRequests):
		if broken := j.awaitRequests(max(budget, j.settings.Scaled(CommitLimit))); broken.Count() > 0 {
			return j.failRequests(broken)
		}
	}
	return j.requireCommits(since, budget)
}

// awaitRequests waits until the client's requests work again. If a request has only failed for the whole budget, it returns
// that request's errors, unless even a correct client may get them.
func (j *Judge) awaitRequests(budget time.Duration) (overdue tally.Errors) {
	defer j.record.Announce(check.RequestsWorkAgain.Text)()
	for {
		progress, broken := j.leases.Tally().Read().Progress(j.window(), budget)
		if progress == tally.Working {
			return tally.Errors{}
		}
		excuse := j.excuseErrors(broken)
		isDecided := progress == tally.Overdue || j.omissions.maySkip(evidence.RequestsCheck)
		switch {
		case excuse != "" && isDecided:
			j.NotChecked(evidence.RequestsCheck, broken.Kind.Name+" keeps failing with "+broken.Code.Name+", but "+excuse)
			return tally.Errors{}
		case progress == tally.Overdue:
			return broken
		case !j.scope.Pause(tallyInterval):
			return tally.Errors{}
		}
	}
}

// excuseErrors returns why a correct client may keep getting these errors, with the remedy, or "". A fault under which a
// correct client can work does not explain redirects, because the client has to follow those.
func (j *Judge) excuseErrors(broken tally.Errors) string {
	if j.faults.Clock.Tightest.Budget == 0 {
		return "the case claims no recovery: wait for one with Recovers"
	}
	if broken.Code.Redirects && j.faults.AllowWork() {
		return ""
	}
	for _, i := range slices.Backward(j.faults.All()) {
		if i.IsActive() && !i.Slows && !i.Spent {
			return i.LeftActive()
		}
	}
	return ""
}

func (j *Judge) failRequests(broken tally.Errors) (end error) {
	j.t.Helper()
	err := fmt.Errorf("%s has only failed in the %v since the %s, with %s", broken.Kind.Name,
		poll.Since(j.faults.Clock.Start).Round(time.Second), j.faults.Clock.Event, broken.Code.Name)
	_, end = j.Report(Check{ID: evidence.RequestsCheck}, check.RequestsWorkAgain.Text, WithSymptom(evidence.Stall, err))
	return end
}

// unseenRecovery returns why traffic between client and broker does not prove a recovery, or nil. A case with a history
// needs no such proof, because it reads its messages back. The sends of a busy client are not checked here, because its
// own recovery check requires further messages.
func (j *Judge) unseenRecovery() error {
	i := j.faults.Recovering()
	r := j.leases.Tally().Read()
	if i == nil || i.Read == nil || j.record.History() != nil {
		return nil
	}
	now := i.Read()
	switch {
	case r.Unreadable && !j.requests.probeNeedsBroker && now.FailedCalls+now.SlowCalls == 0:
		return errors.New("the links cannot see the messages inside this TLS, and the fault has made no probe fail or wait")
	case now.BusyClients == 0 && r.SendsHaveCeased(j.window()) && !sparesSends(i, r):
		return lifecycle.ErrNoMessage
	}
	return nil
}

// sparesSends reports whether a fault has left the producer alone, so that it cannot be why the sends have ended: it has cost
// no connection, and the latest send was made during the fault and has succeeded.
func sparesSends(i *lifecycle.Injection, r tally.Reading) bool {
	o := i.Observe()
	sends := r.Of(tally.Send)
	return o.Now.All.Lost == o.Start.All.Lost && sends.Asked.After(i.Began) && !sends.Worked.Before(sends.Asked)
}

// ChecksConsumer reports whether a workload checks what a consumer handles, which proves more than the consumer's traffic.
func (j *Judge) ChecksConsumer() bool { return len(j.requests.skippedGroups) > 0 }
