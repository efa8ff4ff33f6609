package numbered

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// RequireNoLoss is the whole crash test of the service that consumes the topic. It feeds the topic, injects every usual fault
// that applies, one after another, and checks all that [Topic.RequireHandled] does:
//
//   - Each [testenv.Link] and [testenv.Dependency] that the service uses for a message rejects each request of one in turn, and its
//     COMMIT. It then keeps rejecting one until the service gives up, or for 15 s. A link also loses each response, and is cut.
//   - The network to the broker is cut. A Kafka group has to rebalance, and its members are evicted. A Pulsar topic is unloaded.
//     The broker is killed, unless the case is [testenv.Case.Concurrent] or the broker is attached.
//   - The service is redeployed, killed, and redeployed while its store fails. If it gathers batches, it is also
//     redeployed before a flush.
//
// The first failure ends the test, and a pass logs the faults that the service has survived. After each fault, the consumer may
// handle no waiting message for 75 s on Kafka, for 150 s elsewhere, or for the longest budget of an earlier wait of the case.
//
// A message in the topic of [Spec.DeadLetters] is not lost if more than one of its requests was rejected, a request was held, or
// the link was cut while the service had it.
//
// A message that is committed after a failed write is lost about three seconds later, once a later one has its result. It gets the
// whole budget if it has a copy in another topic, or in a file in a program's working directory, its {scratch} or the temporary
// paths that it is given. It also does if a write with its number has reached a store, or if the link cannot see the number and
// the [Spec] has AnyOrder.
func (t *Topic) RequireNoLoss(s *testenv.Service) {
	t.report.T.Helper()
	runner := t.owners.RunnerOf(s)
	if runner == nil {
		t.owners.Reject("RequireNoLoss needs a service that RunService or RunProgram has returned in this case")
	}
	if active := t.owners.Faults.Blocker(); active != nil {
		t.owners.Reject("RequireNoLoss injects faults of its own, but %s", active.LeftActive())
	}
	t.Feed()
	c := &crashTest{Topic: t, runner: runner}
	all, storing := t.backend.Nodes()
	c.inject("a cut of the network", all.Cut().For(waits.Outage))
	c.failStores()
	c.disturbGroup()
	if !t.owners.Case.Concurrent && !t.nodes.IsAttached() {
		c.inject("a kill of the broker", storing.Kill().For(waits.Outage))
	}
	c.inject("a redeployment", s.Redeploy())
	if err := t.deployments.CheckKill(runner.Current()); err != nil && !runner.Current().IsProgram() {
		t.owners.Judge.LeftOut(check.ConsumerNoEarlyCommit.ID, err.Error())
	} else {
		c.kill(s)
	}
	// An early commit loses this message too, and only a kill can tell that cause from retries that end at the stop.
	if c.hasStore {
		c.inject("a redeployment while the store fails", whileRejected(s.Redeploy()))
	}
	if t.gathersFor() > 0 {
		c.inject("a redeployment before a flush", c.whileGathering(s.Redeploy()))
	}
	if t.owners.Judge.HasFailures() {
		return
	}
	t.requireHandled(t.ownAllowance())
	if !t.owners.Judge.HasFailures() {
		t.owners.Record.Say("passed", "no message of %q was lost in %s", t.Name, strings.Join(c.survived, "; "))
	}
}

// crashTest is one call of [Topic.RequireNoLoss].
type crashTest struct {
	*Topic

	runner *service.Runner
	// survived names the faults so far, and hasStore says that a store has failed in one of them.
	survived []string
	hasStore bool
}

// kill kills the service. If that has committed a message which it could not store, it may have kept it only in memory, so it is
// first killed in that state.
func (c *crashTest) kill(s *testenv.Service) {
	c.report.T.Helper()
	if c.commitsUnstored.Load() {
		c.inject("a kill while the store fails", whileRejected(s.Kill()))
	}
	c.inject("a kill", s.Kill())
}

// whileGathering returns a stop of the service that begins when it has received messages, and has not begun to write them.
func (c *crashTest) whileGathering(f testenv.Fault) testenv.Fault {
	apply := f.Apply
	f.Name += " before a flush"
	f.Apply = func(ctx context.Context) error {
		if err := c.next(minBurst, 1).send(ctx); err != nil {
			return err
		}
		poll.Sleep(ctx, min(c.gathersFor()/2, c.scaled(waits.Receive)))
		return apply(service.WithMoment(ctx, service.AsItIs))
	}
	return f
}

// whileRejected returns a stop of the service that begins while its store rejects a message.
func whileRejected(f testenv.Fault) testenv.Fault {
	apply := f.Apply
	f.Name += " while its store fails"
	f.Apply = func(ctx context.Context) error { return apply(service.WithMoment(ctx, service.WhileRejected)) }
	return f
}

// inject injects a fault, unless a check has failed.
func (c *crashTest) inject(name string, f testenv.Fault) {
	c.report.T.Helper()
	if !c.owners.Judge.HasFailures() {
		c.env.Inject(f)
		c.survived = append(c.survived, name)
	}
}

// requireRecovery checks that the consumer has handled all messages so far, because the next fault could bring a lost one back.
func (c *crashTest) requireRecovery() {
	c.report.T.Helper()
	if !c.owners.Judge.HasFailures() {
		c.owners.Judge.AwaitMeeting()
		c.awaitHandled(c.appendAndRead(c.reference.Read), c.ownAllowance())
	}
}

// failStores injects the faults of each store that the service uses for a message.
func (c *crashTest) failStores() {
	c.report.T.Helper()
	for _, point := range c.owners.Services.Outputs().Stores {
		c.requireRecovery()
		link := seq.Find(c.owners.Leases.Dependencies(), func(d *lease.Dependency) bool { return &d.Point == point })
		steps, err := c.stepsAt(c.env.Context(), point)
		switch {
		case c.owners.Judge.HasFailures():
		case err != nil:
			c.requireRecovery()
			c.owners.Reject("RequireNoLoss: %v", err)
		case len(steps) > 0:
			c.failStore(point, link, steps[0].IsReadable())
		case link != nil && link.Link.Clients().Connected == 0:
			c.owners.Reject("RequireNoLoss: %v", link.NotHit())
		default:
			c.owners.Judge.LeftOut(check.ConsumerComplete.ID, "the service has handled a message without a request to "+point.Name+
				", so no fault of it was injected")
		}
	}
}

// failStore injects the faults of one store. link is nil for a [testenv.Dependency].
func (c *crashTest) failStore(point *aim.Point, link *lease.Dependency, isReadable bool) {
	c.report.T.Helper()
	series := func(name string, plan aim.Plan) {
		c.report.T.Helper()
		f, _ := c.owners.SeriesFault(name, &service.Series{
			Store: point, Topics: func() []service.Topic { return []service.Topic{c.deployments} },
			Plan:   func(time.Duration) aim.Plan { return plan },
			NotHit: func() error { return errors.New("no message has had the same requests as an earlier one") },
		}).(testenv.Fault)
		c.inject(name, f)
		if c.hasGivenUp.Swap(false) { // Otherwise the next strike need not wait for a message that comes again later.
			c.requireRecovery()
		}
	}
	c.hasStore = true
	errs := "errors of "
	if link != nil && !isReadable {
		errs = "lost requests to "
		c.owners.Judge.LeftOut(check.ConsumerComplete.ID, "the link cannot read the requests to "+point.Name+", so it has reset their "+
			"connections in place of an error; connect without TLS to PostgreSQL, MySQL, Redis, HTTP or gRPC, "+
			"and without MySQL's compression")
	}
	series(errs+point.Name+" for each request of a message", aim.RejectEach(0))
	series(errs+point.Name+" for "+aim.OutlastService.String(), aim.KeepRejecting)
	if link != nil {
		series("lost responses of "+point.Name, aim.LoseResponses)
		cut, _ := c.owners.CutFault(link, c.deployments).(testenv.Fault)
		c.inject("a cut of the link to "+point.Name, cut.For(waits.StoreOutage))
	}
}

// disturbGroup makes a running consumer give up its partitions.
func (c *crashTest) disturbGroup() {
	c.report.T.Helper()
	c.requireRecovery()
	ctx, cancel := c.limited(check.UsualLimit)
	defer cancel()
	for _, d := range c.backend.Disturbances(ctx) {
		if d.WhileBusy && !c.owners.Judge.HasFailures() {
			time.AfterFunc(c.scaled(waits.Heartbeat), c.runner.Occupy(c.env.Context()))
		}
		began := time.Now()
		c.inject(d.Name, d.Fault)
		if d.WhileBusy && !c.owners.Judge.HasFailures() {
			c.requireRejoin(began) // The next fault would end a rebalance that a member ignores.
		}
		c.requireRecovery()
	}
}
