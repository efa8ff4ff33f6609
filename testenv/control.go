package testenv

import (
	"os"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// control is the state of the run in which the client never gets its broker back: see [evidence.LockOut].
type control struct {
	// faultsEnded counts the times that the client has had to recover.
	faultsEnded int
	lockedOut   bool
}

// noteChanceToRecover is called before a fault is healed, and once a fault that needs no healing has taken effect.
func (e *Env) noteChanceToRecover() {
	e.t.Helper()
	if !e.judgesClient() {
		return
	}
	e.control.faultsEnded++
	if e.control.faultsEnded == evidence.LockOutsOf(os.Getenv(evidence.LockOut))[e.c.Name][e.t.Name()] {
		e.Note("this run is a control: the client never gets its broker back, so the case has to fail")
		e.setLockedOut(true)
	}
}

// endControl lets the clients close in an orderly way, and the next test use the links.
func (e *Env) endControl() {
	if e.faults.AwaitsHealing() || e.isCutOff() {
		e.control.faultsEnded = 0 // The case itself never gives the broker back.
	}
	if e.control.lockedOut {
		e.setLockedOut(false)
	}
}

func (e *Env) setLockedOut(lockedOut bool) {
	e.control.lockedOut = lockedOut
	for _, l := range linksOf(e.brokers) {
		l.SetLockedOut(lockedOut)
	}
}
