package testenv

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/attached"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// readyAnswers is how long a cluster that was ready before may take to respond.
const readyAnswers = 10 * time.Second

// lease is one test's use of a cluster.
type lease struct {
	*cluster

	env   *Env
	plan  plan
	ready Probe
	grant *scheduler.Lease
	// attached is nil unless somebody else has started the broker. Then grant is nil, and the cluster has only its state.
	attached *attached.Cluster
	// shared means that other tests use the cluster concurrently, so the test has private links.
	shared bool
	// inCohort means that those tests also meet the same process faults.
	inCohort bool
	// active means that the cluster was ready, and belongs to the scheduler.
	active bool
	// whole selects all nodes.
	whole *Broker
	// logFrom is the offset at which the test's part of each node's log begins.
	logFrom map[string]int64
	// clientsAtStart has the counts that earlier tests have left on each link.
	clientsAtStart map[string]link.Clients
	// suffix tells the names of a test's second cluster of a kind from those of its first. It is empty for the first.
	suffix string
}

// start leases a ready cluster: one that other tests use or have used, or a new one.
func (e *Env) start(p plan) {
	e.t.Helper()
	e.version = p.release()
	e.attr("broker", p.name)
	e.attr("broker_version", p.release())
	rt, err := runtimeOf(e.ctx, e.settings)
	if err != nil {
		e.endUnproven(evidence.NotStarted, "%v", err)
	}
	among, err := starts(rt.Name())
	e.requireStart(p, err)
	e.startIn(rt, among, p)
}

func (e *Env) startIn(rt runtime.Runtime, among scheduler.Turnstile, p plan) {
	e.t.Helper()
	e.runtime = rt.Name()
	e.attr("runtime", rt.Name())
	if p.fits != nil {
		e.requireStart(p, p.fits(rt.Name()))
	}
	if e.relaunch != nil {
		p = p.launchedWith(func(l *broker.Launch) { e.relaunch(p.name, l) })
	}
	b := e.acquire(p)
	for ready := false; !ready; {
		if running, ok := b.grant.Cluster().(scheduled); ok {
			ready = b.reuse(running.cluster)
		} else {
			ready = b.create(rt, among)
		}
	}
	b.active = true
	b.grant.Ready(scheduled{b.cluster})
}

// requireStart ends the test if a step of the start has failed.
func (e *Env) requireStart(p plan, err error) {
	e.t.Helper()
	if err != nil {
		e.endUnproven(evidence.NotStarted, "start %s %s: %v", p.name, p.release(), err)
	}
}

// acquire waits for a lease. The result has no nodes yet.
func (e *Env) acquire(p plan) *Broker {
	e.t.Helper()
	defer e.timePhase(queueing)()
	r := scheduler.Request{Key: e.runtime + " " + p.key(), Nodes: len(p.nodes), Test: e.t.Name()}
	switch private := p.concurrent && (!p.secured || e.ofSuite); {
	case e.c.Concurrent && private:
		r.Mode = scheduler.Shared
	case e.c.Shares && private:
		r.Mode, r.Cohort = scheduler.Exclusive, e.c.Cohort
	case e.c.Concurrent || e.c.Shares:
		r.Mode = scheduler.Exclusive
	}
	grant, err := e.scheduler.Acquire(e.ctx, r)
	if err != nil {
		e.endUnproven(evidence.NotStarted, "wait for a cluster: %v", err)
	}
	l := &lease{cluster: newCluster(p), env: e, plan: p, ready: p.ready, grant: grant, inCohort: r.Cohort != "", active: grant.Joined()}
	l.shared = r.Mode == scheduler.Shared || l.inCohort
	return e.addLease(l)
}

// addLease names a cluster of the test, and returns the selection of all its nodes.
func (e *Env) addLease(l *lease) *Broker {
	p := l.plan
	if n := len(slices.DeleteFunc(slices.Clone(e.brokers), func(b *Broker) bool { return b.plan.name != p.name })); n > 0 {
		l.suffix = fmt.Sprintf(" (cluster %d)", n+1)
	}
	l.whole = newSelection(l, p.name+l.suffix)
	e.brokers = append(e.brokers, l.whole)
	return l.whole
}

// attach connects the lease and the scenario's handle to the nodes of the lease's cluster.
func (b *Broker) attach() error {
	b.nodes, b.logFrom = b.members, map[string]int64{}
	for _, n := range b.nodes {
		b.logFrom[n.Name()] = size(n.LogFile())
	}
	b.plan.attach(b)
	return errors.Join(b.enterHost(b.env.ctx), b.openLinks())
}

// reuse attaches a running cluster, and reports whether it is usable. Joining other tests takes no request.
func (b *Broker) reuse(c *cluster) bool {
	e := b.env
	e.t.Helper()
	defer e.timePhase(starting)()
	b.cluster = c
	e.requireStart(b.plan, b.attach())
	switch {
	case b.grant.Joined():
		if !c.state.join(e) {
			e.endUnproven(evidence.BrokerExited, "the shared cluster of %s %s has exited", b.name, b.plan.release())
		}
		e.say("broker", "%s %s is shared with running tests", b.name, b.plan.release())
	case c.state.alive() && b.healthy() && c.state.join(e):
		e.say("broker", "%s %s is reused from an earlier test", b.name, b.plan.release())
	default:
		b.discard()
		b.grant.Discard()
		return false
	}
	return true
}

// healthy reports whether a cluster has recovered from an earlier test's faults.
func (b *Broker) healthy() bool {
	// Until it has settled, a cluster may be ready for a moment only.
	for _, probe := range []Probe{b.plan.settled, b.ready, b.plan.warm} {
		if probe == nil {
			continue
		}
		if _, err := poll.Until(b.env.ctx, poll.Options{Budget: b.env.scaled(readyAnswers)}, probe); err != nil {
			b.env.say("broker", "an idle cluster is unhealthy and is replaced: %v", err)
			return false
		}
	}
	return true
}

// discard stops a cluster that does not belong to the scheduler.
func (b *Broker) discard() {
	b.env.t.Helper()
	b.closeLinks(false)
	b.env.bounded("stop "+b.name, cleanupLimit, b.close)
}

// stopBrokers ends the test's leases, and stops the clusters that no later test can use.
func (e *Env) stopBrokers() {
	e.t.Helper()
	for _, b := range slices.Backward(e.brokers) {
		if b.isAttached() {
			b.detach()
			continue
		}
		b.state.leave(e)
		if !b.active {
			b.discard()
			b.grant.Fail(errors.New(e.result.Reason))
			continue
		}
		b.closeLinks(e.harmed || e.result.Verdict == evidence.NotRecovered)
		e.bounded("keep the head start of "+b.name, cleanupLimit, b.keep)
		// Whatever happened to a Concurrent case, it happened to its own topics and links.
		reusable := b.shared && !b.inCohort || !e.harmed && e.clearsBroker() && !b.keepsClients()
		b.leaveHost(reusable && e.clearsBroker()) // a repeat in another process must not inherit the cause of a failure
		for _, c := range b.grant.Release(reusable) {
			e.bounded("stop "+b.name, cleanupLimit, c.Stop)
		}
	}
}

// keepsClients reports whether the test has left clients connected. They would absorb the faults of the next test
// at the same addresses, and satisfy their proofs.
func (b *Broker) keepsClients() bool {
	if b.shared || b.plan.usesLinks || !b.env.c.Shares && !b.env.c.Concurrent {
		return false
	}
	_, err := poll.Until(context.Background(), poll.Options{Budget: b.env.scaled(2 * time.Second)}, func(context.Context) error {
		if _, open := b.ConnectionCounts(); open > 0 {
			return fmt.Errorf("%d connections are still open", open)
		}
		return nil
	})
	if err != nil {
		b.env.say("cleanup", "%s is not reused, because a client was not closed: %v", b.name, err)
	}
	return err != nil
}

// clearsBroker reports whether the result rules out that the broker is to blame.
func (e *Env) clearsBroker() bool {
	r := e.result
	return r.Verdict == evidence.Recovered || r.Verdict == evidence.NotRun || r.AtFault == evidence.Client
}

// isWaitedFor reports whether another test waits for a multi-node cluster like one of this test's.
// Restarting the nodes that are down is then cheaper than a new cluster.
func (e *Env) isWaitedFor() bool {
	return slices.ContainsFunc(e.brokers, func(b *Broker) bool { return len(b.nodes) > 1 && !b.isAttached() && b.grant.Wanted() })
}
