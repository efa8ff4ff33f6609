package judge

import (
	"fmt"
	"os"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// JudgesClient reports whether each fault must be seen to affect the client. That applies to a case with a client and a
// broker, but not to a suite, which has its own rules.
func (j *Judge) JudgesClient() bool {
	return j.hasClient() && len(j.leases.All()) > 0
}

// WatchesClient reports whether the client's retries and connections are checked. That applies to a program in any test.
func (j *Judge) WatchesClient() bool { return j.JudgesClient() || j.c.Tested().IsProgram }

// hasClient reports whether the case has a client under test, and no suite that checks it.
func (j *Judge) hasClient() bool { return !j.c.OfSuite && !j.c.Client.IsNone }

// IsCutOff reports whether an active fault leaves the client no broker to connect to.
func (j *Judge) IsCutOff() bool { return j.faults.AnyActive() && j.leases.IsUnreachable() }

// isBypassed reports whether the client seems to bypass the fault proxies: the test asked for direct addresses, all
// faults were applied at the proxies, and no client used them.
func (j *Judge) isBypassed() bool {
	hitsMoreThanLinks := j.faults.Any(func(i *lifecycle.Injection) bool { return !i.OfLinks })
	hadOnlyLinkFaults := !j.faults.AnyActive() && !hitsMoreThanLinks
	return j.hasClient() && hadOnlyLinkFaults && j.leases.SeemsBypassed()
}

// MeetLimit is how long a client that is in use gets to notice a fault. It covers three heartbeats of a Kafka consumer.
const MeetLimit = 10 * time.Second

// ReportMeetings writes to the timeline what these faults have done to the client.
func (j *Judge) ReportMeetings(settled []*lifecycle.Injection) {
	j.t.Helper()
	if j.c.OfSuite {
		return
	}
	for _, i := range settled {
		j.record.Say("client", "%s: %v", i.Name, i.Meeting())
	}
}

// AwaitMeeting gives the client time to notice the latest fault, and reports whether it had to wait.
func (j *Judge) AwaitMeeting() (waited bool) {
	latest := j.faults.Latest()
	if latest == nil || !latest.BeginAwaiting() {
		return false
	}
	limit := poll.Options{Budget: j.settings.Scaled(MeetLimit), Every: 50 * time.Millisecond}
	hasMet := func() bool { return len(latest.Meeting().Effects) > 0 }
	// A timeout is no error here, because requireMeetings later reports a fault that the client has not met.
	r, _ := poll.Until(j.scope.Context(), limit, poll.That("the client has not met the fault", hasMet))
	return r.Probes > 1
}

// requireMeetings returns an error if a fault of the row that is running, or else of the case, has not affected the client.
// Call it before those faults are healed for the last time, because healing may reset connections.
func (j *Judge) requireMeetings() (end error) {
	j.t.Helper()
	if j.c.OfSuite {
		return nil
	}
	j.ReportMeetings(j.faults.SettleAll())
	for _, i := range lifecycle.Unmet(j.faults.Own()) {
		m := i.Meeting()
		// A correct client can adopt a new secret, for example, without any error.
		if !m.Visible && j.omissions.maySkip(evidence.FaultMetCheck) {
			j.LeftOut(evidence.FaultMetCheck, fmt.Sprintf("the links cannot see the effect of the fault %q", i.Name))
			continue
		}
		return evidence.Environmentf(evidence.FaultNotMet, "the client did not meet the fault %q, so the case proves nothing: "+
			"it lost no connection, waited for nothing and got no error response; %s", i.Name, m.Advice)
	}
	return nil
}

// control is the state of a control run, which checks that a case can fail: the client is kept from its broker after a
// fault, so it cannot recover. See [evidence.LockOut].
type control struct {
	// faultsEnded counts the times that the client has had to recover.
	faultsEnded int
	lockedOut   bool
}

// NoteChanceToRecover counts the end of a fault, and in a control run locks the client out after the chosen fault. Call
// it before healing, or once a fault that needs no healing has taken effect.
func (j *Judge) NoteChanceToRecover() {
	j.t.Helper()
	if !j.JudgesClient() {
		return
	}
	j.control.faultsEnded++
	lockOuts := evidence.LockOutsOf(os.Getenv(evidence.LockOut))
	if j.control.faultsEnded == lockOuts[j.c.Name][j.t.Name()] {
		j.record.Note("this run is a control: the client never gets its broker back, so the case has to fail")
		j.setLockedOut(true)
	}
}

// endControl ends the lockout of a control run, so that the clients can close cleanly and the next test can use the
// links.
func (j *Judge) endControl() {
	if j.faults.AwaitsHealing() || j.IsCutOff() {
		j.control.faultsEnded = 0 // The case ends during a fault, so it is reported as having no recovery to control.
	}
	if j.control.lockedOut {
		j.setLockedOut(false)
	}
}

func (j *Judge) setLockedOut(lockedOut bool) {
	j.control.lockedOut = lockedOut
	for _, l := range j.leases.Links() {
		l.SetLockedOut(lockedOut)
	}
}
