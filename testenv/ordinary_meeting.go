package testenv

import (
	"slices"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// timeToDial is how long a test has to leave a fault active before its client may be waiting in a dial.
const timeToDial = 10 * time.Millisecond

// watch returns a function that reads the links' counters for a fault. If those cannot show a waiting dial, the time that the
// test has had during the fault stands for the probes and goroutines of a case.
func (i *ordinaryInjection) watch(f Fault) func() lifecycle.Reading {
	readLinks := i.holder.watch(f)
	return func() lifecycle.Reading {
		r := readLinks()
		if !f.hidesDials {
			return r
		}
		r.Open = 0 // Those connections may be the harness's, or another client's.
		if !i.returned.IsZero() && time.Since(i.returned) > timeToDial {
			r.Activity = 1
		}
		return r
	}
}

// expectMeeting adds a fault to those that have to hit a client before their test ends. The caller holds the lock.
func (o *ordinaryTest) expectMeeting(i *ordinaryInjection) {
	if len(o.toMeet[i.injector]) == 0 {
		i.injector.Cleanup(func() {
			i.injector.Helper()
			o.requireMeetings(i.injector)
		})
	}
	o.toMeet[i.injector] = append(o.toMeet[i.injector], i)
}

// settleEarlier keeps the faults that are over from getting credit for the effects of the next one. The caller holds the lock.
func (o *ordinaryTest) settleEarlier() {
	for _, all := range o.toMeet {
		for _, i := range all {
			if !i.life.IsActive() {
				i.life.Settle()
			}
		}
	}
}

// settleIfActive keeps a fault that the test has left active from getting credit for the connections that its healing resets.
func (i *ordinaryInjection) settleIfActive() {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.life.IsActive() {
		i.life.Settle()
	}
}

func (i *ordinaryInjection) noteEnd() {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.life.NoteEnd()
}

// requireMeetings fails a test that would pass although one of its faults has hit no client.
func (o *ordinaryTest) requireMeetings(injector testing.TB) {
	injector.Helper()
	o.mu.Lock()
	defer o.mu.Unlock()
	all := o.toMeet[injector]
	delete(o.toMeet, injector)
	if injector.Failed() || injector.Skipped() {
		return
	}
	unmet := lifecycle.Unmet(seq.Map(all, func(i *ordinaryInjection) *lifecycle.Injection { return i.life }))
	for _, i := range all {
		if slices.Contains(unmet, i.life) {
			injector.Errorf("the fault %q has hit no client, so the test proves nothing: %v; %s", i.life.Name, i.life.Meeting(), i.advice())
		}
	}
}

func (i *ordinaryInjection) advice() string {
	if i.hasDuration {
		return "a fault with For is over when Inject returns, so start the client's work on a goroutine first, " +
			"or leave out For, use the client, and then heal the fault"
	}
	return "use a client while the fault is active, and give it the broker's client addresses"
}
