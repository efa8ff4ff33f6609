package judge

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/panicking"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

const (
	noBusyLoopClaim = "no goroutine runs in a busy loop"
	// A client that exceeds one of these limits between two profiles is doing real work, so its goroutines are not sampled.
	maxQuietBytes, maxQuietMessages = 512 << 10, 600
	// suspicionLimit is how long the end of a case waits for further profiles of a goroutine that keeps running.
	suspicionLimit = 15 * time.Second
)

// busyLoops has the scores of a case's goroutines. own and called are those of [monitor.Suspect.RunningIn].
type busyLoops struct {
	own, called monitor.BusyLoops
	// meter is nil until the profiles begin.
	meter atomic.Pointer[lease.Meter]
}

func (j *Judge) hasClientCode() bool { return j.c.Client.IsLibrary() && j.c.Client.Module != "" }

// WatchBusyLoops begins to take a goroutine profile each second, if the case has a broker and a client in this process.
// Call it before each wait and each fault, because the case may have started a further broker.
func (j *Judge) WatchBusyLoops() {
	if !j.JudgesClient() || !j.hasClientCode() {
		return
	}
	if former := j.loops.meter.Swap(new(j.leases.Meter())); former != nil {
		return // The profiles have begun already, and continue with the new meter.
	}
	library, _ := j.c.Library()
	client := monitor.Suspect{
		Test: j.t.Name(), Modules: []string{library, j.c.Client.Module}, Caller: panicking.FunctionName(RunCall), IsOfService: isOfService,
	}
	traffic := func() (bytes, messages int64) { return j.loops.meter.Load().Bytes(), j.leases.Tally().Read().Confirmed }
	j.scope.Go(func() {
		bytes, messages := traffic()
		for j.scope.Pause(time.Second) {
			var own, called map[string]string
			formerBytes, formerMessages := bytes, messages
			bytes, messages = traffic()
			if bytes-formerBytes <= maxQuietBytes && messages-formerMessages <= maxQuietMessages {
				own, called = client.RunningIn(monitor.RecentProfile())
			}
			if len(called) > 0 {
				own = nil // The client's goroutines may be running only because the case calls the client in a loop.
			}
			j.loops.own.Sample(own)
			j.loops.called.Sample(called)
		}
	})
}

// judgeBusyLoops reports the goroutines that have kept running. It waits only while one of them is still a suspect.
func (j *Judge) judgeBusyLoops() (end error) {
	j.t.Helper()
	if !j.IsPassing() {
		return nil
	}
	loops := &j.loops
	areForbidden := j.strictness.covers(evidence.BusyLoopCheck)
	isDecided := func() bool { return loops.own.Decided() && (!areForbidden || loops.called.Decided()) }
	if !isDecided() {
		defer j.record.Announce(noBusyLoopClaim)()
		// A goroutine that is still undecided at the limit has been parked too often for a busy loop.
		decided := poll.That("a goroutine keeps running", isDecided)
		_, _ = poll.Until(j.scope.Context(), poll.Options{Budget: suspicionLimit}, decided)
	}
	own, called := loops.own.Found(), loops.called.Found()
	if !areForbidden && len(called) > 0 {
		j.NotChecked(evidence.BusyLoopCheck, fmt.Sprintf("%s keeps running, but the loop may be the case's; Env.ForbidBusyLoops counts it",
			strings.Join(called, " and ")))
		called = nil
	}
	err := busyLoopError(own, called)
	if err == nil {
		return nil
	}
	if !areForbidden {
		err = &evidence.HintedError{Err: err, Hint: "to make this a failure, call Env.ForbidBusyLoops"}
	}
	defer j.WithWitness("", nil)() // No witness says anything about a goroutine.
	_, end = j.Report(Check{ID: evidence.BusyLoopCheck, Advisory: true}, noBusyLoopClaim, err)
	return end
}

// busyLoopError describes the client's own goroutines and the case's calls that keep running. It returns nil if there
// are none.
func busyLoopError(own, called []string) error {
	found := slices.Concat(own, called)
	if len(found) == 0 {
		return nil
	}
	var signs verdict.Signs
	if len(own) > 0 {
		signs.ClientAct = "the goroutine is its own"
	}
	err := fmt.Errorf("goroutines that keep running without work: %s", strings.Join(found, ", "))
	return WithSigns(signs, WithSymptom(evidence.Violation, err))
}
