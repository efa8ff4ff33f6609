package acceptance

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// deployment is a consumer whose handler writes to a database.
type deployment struct {
	compactedCase
	db      *testenv.Dependency
	service *testenv.Service
	// givesUp plants the bug: after an error of the database, an instance handles no further message.
	givesUp bool
}

func deploy(c compactedCase, givesUp bool) *deployment {
	d := &deployment{compactedCase: c, db: c.env.Dependency("the database"), givesUp: givesUp}
	d.service = c.env.RunService(d.run)
	c.orders.Feed()
	return d
}

func (d *deployment) run(ctx context.Context) error {
	client, err := newClient(d.t, d.kafka, kgo.ConsumerGroup(d.orders.Group), kgo.ConsumeTopics(d.orders.Name), kgo.DisableAutoCommit())
	if err != nil {
		return err
	}
	defer client.Close()
	for ctx.Err() == nil {
		for _, r := range client.PollRecords(ctx, 1).Records() {
			if !d.write(ctx) {
				return nil
			}
			d.orders.Handled(r.Value)
			_ = client.CommitRecords(context.WithoutCancel(ctx), r) // The next commit covers it too.
		}
	}
	return nil
}

// write calls the database until that succeeds. It returns false if the instance is stopped first.
func (d *deployment) write(ctx context.Context) bool {
	for d.db.Call() != nil {
		if d.givesUp {
			<-ctx.Done()
		}
		if !poll.Sleep(ctx, 50*time.Millisecond) {
			return false
		}
	}
	return true
}

func (d *deployment) outage()   { d.env.Inject(d.db.Down().For(200 * time.Millisecond)) }
func (d *deployment) redeploy() { d.env.Inject(d.service.Redeploy()) }
func (d *deployment) check()    { d.orders.RequireHandled(budget) }

func (d *deployment) checkBriefly() { d.orders.RequireHandled(5 * time.Second) }

func (d *deployment) checkProducer() {
	d.send(1, 0)
	d.orders.RequireStored()
}

func (d *deployment) slowLinks() { d.env.Inject(d.kafka.Latency(10 * time.Millisecond).Lasting()) }

func (d *deployment) redeployDuringOutage() {
	outage := d.env.Inject(d.db.Down())
	d.redeploy()
	outage.Heal()
}

func TestRedeployDoesNotSilentlyRepairAnEarlierFault(t *testing.T) {
	t.Parallel()
	inOrder := func(givesUp bool, steps ...func(*deployment)) func(compactedCase) {
		return func(c compactedCase) {
			d := deploy(c, givesUp)
			for _, step := range steps {
				step(d)
			}
			d.check()
		}
	}
	outage := (*deployment).outage
	redeploy := (*deployment).redeploy
	check := (*deployment).check
	checkProducer := (*deployment).checkProducer
	const hidden = `redeployed before RequireHandled had seen it recover from "the database is down"`
	runScripted(t, map[string]scriptedCase{
		"a stall, then a redeployment":         {omits: hidden, steps: inOrder(true, outage, redeploy)},
		"a check precedes both":                {omits: hidden, steps: inOrder(true, check, outage, redeploy)},
		"a check follows an earlier outage":    {omits: hidden, steps: inOrder(false, outage, check, outage, redeploy)},
		"a lasting fault":                      {omits: "redeployed before", steps: inOrder(false, (*deployment).slowLinks, redeploy)},
		"a check between them finds a stall":   {fails: "not handled", steps: inOrder(true, outage, (*deployment).checkBriefly, redeploy)},
		"a check between them passes":          {steps: inOrder(false, outage, check, redeploy)},
		"the redeployment comes first":         {steps: inOrder(false, redeploy, outage)},
		"the producer is checked too late":     {omits: "producer/resumes", steps: inOrder(false, outage, check, redeploy, checkProducer)},
		"the producer is checked in time":      {steps: inOrder(false, outage, checkProducer, check, redeploy, checkProducer)},
		"two redeployments":                    {steps: inOrder(false, redeploy, redeploy)},
		"the outage outlasts the redeployment": {steps: inOrder(false, (*deployment).redeployDuringOutage)},
	})
}
