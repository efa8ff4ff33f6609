package acceptance

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

const addFor = "give it a duration with For"

// ownOutage is a fault that needs healing, and that leaves the client alone.
func ownOutage(compactedCase) testenv.Fault {
	f := ownFault()
	f.Heal = f.Apply
	return f
}

func cutLinks(c compactedCase) testenv.Fault     { return c.kafka.Cut() }
func silenceLinks(c compactedCase) testenv.Fault { return c.kafka.SilenceConnections() }

func rejectCommits(c compactedCase) testenv.Fault {
	return c.kafka.Fail(testenv.KafkaRequests(kmsg.OffsetCommit.Int16()), kerr.CoordinatorNotAvailable.Code)
}

func lasting(fault func(compactedCase) testenv.Fault) func(compactedCase) testenv.Fault {
	return func(c compactedCase) testenv.Fault { return fault(c).Lasting() }
}

func TestFaultThatIsLeftActiveNeitherFailsNorExcusesAConsumer(t *testing.T) {
	t.Parallel()
	under := func(planted string, fault func(compactedCase) testenv.Fault) func(compactedCase) {
		return func(c compactedCase) {
			c.plant(bugs[planted])
			c.orders.Feed()
			c.env.Inject(fault(c))
			c.orders.RequireHandled(budget)
		}
	}
	slowLinks := func(c compactedCase) testenv.Fault { return c.kafka.Latency(time.Millisecond) }
	rebalance := func(c compactedCase) testenv.Fault { return c.kafka.Rebalance(c.orders.Group) }
	split := numbered.Spec{Partitions: 2}
	const neverCommits = "no acknowledgement"
	runScripted(t, map[string]scriptedCase{
		"a cut":                          {rejects: addFor, steps: under("none", cutLinks)},
		"a rebalance":                    {spec: split, rejects: "keeps partitions", steps: under("none", rebalance)},
		"rejected commits":               {rejects: "make it Lasting", steps: under("none", rejectCommits)},
		"commits are rejected for good":  {rejects: addFor, steps: under("none", lasting(rejectCommits))},
		"a harmless fault":               {steps: under("none", ownOutage)},
		"a harmless fault, no commits":   {rejects: addFor, steps: under(neverCommits, ownOutage)},
		"silent connections":             {steps: under("none", silenceLinks)},
		"silent connections, no commits": {rejects: addFor, steps: under(neverCommits, silenceLinks)},
		"slow links, no commits":         {fails: "commits are incomplete", steps: under(neverCommits, slowLinks)},
		"the case heals it after a first check": {steps: func(c compactedCase) {
			c.consume()
			c.orders.Feed()
			rejection := c.env.Inject(rejectCommits(c))
			c.orders.RequireHandled(budget)
			rejection.Heal()
			c.orders.RequireHandled(budget)
		}},
		"a lasting fault, and a stall": {fails: "not handled", steps: func(c compactedCase) {
			c.bug = bugs["stop"]
			c.consume()
			c.suffer(ownOutage(c).Lasting())
			c.orders.RequireHandled(short)
		}},
		"the case ends in a second outage": {rejects: addFor, steps: func(c compactedCase) {
			under("none", func(c compactedCase) testenv.Fault { return c.kafka.ResetConnections() })(c)
			c.env.Inject(c.kafka.Cut())
			c.env.Check("something else holds", func(context.Context) error { return nil })
		}},
	})
}

func TestFaultThatIsLeftActiveIsNamedAfterARedeployment(t *testing.T) {
	t.Parallel()
	redeployedUnder := func(givesUp bool, fault func(*deployment) testenv.Fault) func(compactedCase) {
		return func(c compactedCase) {
			d := deploy(c, givesUp)
			c.env.Inject(fault(d))
			d.redeploy()
			d.check()
		}
	}
	silence := func(d *deployment) testenv.Fault { return d.kafka.SilenceConnections() }
	outage := func(d *deployment) testenv.Fault { return d.db.Down() }
	lastingOutage := func(d *deployment) testenv.Fault { return d.db.Down().Lasting() }
	runScripted(t, map[string]scriptedCase{
		"silent connections": {rejects: `go silent" is still active`, steps: redeployedUnder(false, silence)},
		"an outage":          {rejects: `"the database is down" is still active`, steps: redeployedUnder(false, outage)},
		"a lasting outage": {
			fails: "not handled", advises: "the database is down (still active); then", steps: redeployedUnder(true, lastingOutage),
		},
	})
}

func TestFaultThatIsLeftActiveNeitherFailsNorExcusesAProducer(t *testing.T) {
	t.Parallel()
	under := func(fault func(compactedCase) testenv.Fault, heals bool) func(compactedCase) {
		return func(c compactedCase) {
			c.env.Go(func(ctx context.Context) {
				for poll.Sleep(ctx, moment) {
					_ = c.orders.Send(func(value []byte) error { return c.write(value, value) }) // The topic judges the result.
				}
			})
			poll.Sleep(c.env.Context(), short)
			injected := c.env.Inject(fault(c))
			c.orders.RequireStored()
			if heals {
				injected.Heal()
				c.orders.RequireStored()
			}
		}
	}
	runScripted(t, map[string]scriptedCase{
		"a cut":                                 {rejects: "make it Lasting", steps: under(cutLinks, false)},
		"a lasting cut":                         {rejects: addFor, steps: under(lasting(cutLinks), false)},
		"a harmless fault":                      {steps: under(ownOutage, false)},
		"silent connections":                    {steps: under(silenceLinks, false)},
		"the case heals it after a first check": {steps: under(cutLinks, true)},
	})
}
