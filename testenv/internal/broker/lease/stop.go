package lease

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/scope"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// HealAll heals the faults that are still active when a test ends, in reverse order.
func (s *Set) HealAll(faults *lifecycle.Faults) {
	// Tests that remain in the cohort heal the faults that they share with this one.
	cohort := s.cohortLease()
	othersHeal := cohort != nil && !cohort.grant.Leave()
	for _, f := range slices.Backward(faults.All()) {
		if !f.IsActive() {
			continue
		}
		faults.NoteHealed(f)
		if f.OfBroker && othersHeal {
			continue
		}
		limit := scope.StepLimit
		if f.EndsUnhealed {
			if !s.isWaitedFor() {
				s.harmed = true
				continue
			}
			limit = HealLimit
		}
		if !s.o.Scope.Step(evidence.HealingStep(f.Name), limit, f.Heal) {
			s.harmed = true
		}
	}
}

// isWaitedFor reports whether another test waits for a multi-node cluster like one of these.
// Restarting the nodes that are down is then cheaper than a new cluster.
func (s *Set) isWaitedFor() bool {
	return slices.ContainsFunc(s.leases, func(l *Lease) bool { return len(l.whole.nodes) > 1 && l.grant != nil && l.grant.Wanted() })
}

// Stop ends the leases, in reverse order, and stops the clusters that no later test can use. Whether a cluster is
// reusable depends on the result of the test. A shared cluster is stopped by the last test that releases it, or by the
// scheduler once it is idle.
func (s *Set) Stop(r verdict.Result) {
	s.o.Helper()
	for _, d := range s.dependencies {
		_ = d.Link.Close()
	}
	for _, l := range slices.Backward(s.leases) {
		l.state.leave(s)
		switch {
		case l.IsAttached():
			l.detach()
		case l.grant == nil:
			l.discard()
		case !l.active:
			l.discard()
			l.grant.Fail(errors.New(r.Reason))
		default:
			l.release(r)
		}
	}
}

// release returns the cluster to the scheduler.
func (l *Lease) release(r verdict.Result) {
	s, name := l.set, l.whole.name
	s.o.Helper()
	harmed := s.harmed || s.o.Scope.HasLeftovers()
	brokerIsCleared := r.Verdict == evidence.Recovered || r.Verdict == evidence.NotRun || r.AtFault == evidence.Client
	clientsMayRun := harmed || r.Verdict == evidence.NotRecovered
	l.closeLinks(clientsMayRun)
	s.o.Scope.Step("keep the head start of "+name, scope.StepLimit, l.saveStartupData)
	// A failure of a Concurrent case affects only its own topics and links.
	isConcurrent := l.shared && !l.inCohort
	isIntact := !harmed && brokerIsCleared
	reusable := isConcurrent || (isIntact && !l.keepsClients())
	for _, c := range l.grant.Release(reusable) {
		s.o.Scope.Step("stop "+name, scope.StepLimit, c.Stop)
	}
}

// discard stops a cluster that does not belong to the scheduler.
func (l *Lease) discard() {
	l.set.o.Helper()
	const clientsMayRun = false
	l.closeLinks(clientsMayRun)
	l.set.o.Scope.Step("stop "+l.whole.name, scope.StepLimit, l.close)
}

// keepsClients reports whether the test has left clients connected. The next test uses the same addresses, so its
// faults would hit those clients and wrongly count as effective.
func (l *Lease) keepsClients() bool {
	isDedicated := !l.set.o.Case.Shares && !l.set.o.Case.Concurrent
	if l.shared || isDedicated {
		return false
	}
	_, err := poll.Until(context.Background(), poll.Options{Budget: l.Scaled(2 * time.Second)}, func(context.Context) error {
		_, open := l.whole.ConnectionCounts()
		if l.plan.UsesLinks { // The nodes are other processes, and the test's programs have ended.
			open = link.OpenFromThisProcess(l.whole.linkList()...)
		}
		if open > 0 {
			return fmt.Errorf("%d connections are still open", open)
		}
		return nil
	})
	if err != nil {
		l.set.Say("cleanup", "%s is not reused, because a client was not closed: %v", l.whole.name, err)
	}
	return err != nil
}
