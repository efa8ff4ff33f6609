package acceptance

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/clients/casetest"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// application is a service whose handler writes to a database, with at most one bug.
type application struct {
	compactedCase
	db     *testenv.Dependency
	defect string
	starts atomic.Int64
}

const (
	commitsAtShutdown = "commits what it has not handled when it stops"
	dropsOnError      = "drops a message whose write fails"
	exitsOnError      = "exits when a write fails"
	startsOver        = "starts at the first message again"
)

// handle retries the write until it succeeds, and returns an error if the service has to stop first.
func (a *application) handle(ctx context.Context, r *kgo.Record) error {
	for err := a.db.Call(); err != nil; err = a.db.Call() {
		if a.defect == dropsOnError {
			return nil
		}
		if a.defect == exitsOnError || !poll.Sleep(ctx, 50*time.Millisecond) {
			return err
		}
	}
	a.report(r)
	return nil
}

func (a *application) run(ctx context.Context) error {
	options := []kgo.Opt{kgo.DisableAutoCommit()}
	isRewound := a.starts.Add(1) > 1 && a.defect == startsOver
	if isRewound {
		rewind := func(context.Context, map[string]map[int32]kgo.Offset) (map[string]map[int32]kgo.Offset, error) {
			return map[string]map[int32]kgo.Offset{a.orders.Name: {0: kgo.NewOffset().At(0)}}, nil
		}
		options = append(options, kgo.AdjustFetchOffsetsFn(rewind))
	}
	client, err := a.newMember(options...)
	if err != nil {
		return err
	}
	defer client.Close()
	for ctx.Err() == nil {
		for _, r := range client.PollRecords(ctx, 1).Records() {
			if err := a.handle(ctx, r); err != nil {
				return err
			}
			if !isRewound {
				_ = client.CommitRecords(ctx, r) // The next commit covers it too.
			}
		}
	}
	if a.defect != commitsAtShutdown {
		return nil
	}
	draining, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	return client.CommitRecords(draining, client.PollFetches(draining).Records()...)
}

func TestFaultsOfAServiceExcuseNothing(t *testing.T) {
	t.Parallel()
	for defect, want := range map[string]expectation{
		"correct":         {},
		commitsAtShutdown: {"consumer/complete", testenv.Loss, "the client has committed offset"},
		dropsOnError:      {"consumer/complete", testenv.Loss, "has not handled it"},
		exitsOnError:      {"service/keeps-running", testenv.Violation, "the database is down"},
		startsOver:        {"consumer/no-rewind", testenv.Duplicates, "committed, and handled again: #"},
	} {
		// The case injects the fault that reveals the bug, or both faults if there is none.
		want.runOnTopic(t, defect, numbered.Spec{}, func(c compactedCase) {
			a := &application{compactedCase: c, db: c.env.Dependency("the database"), defect: defect}
			service := c.env.RunService(a.run)
			c.orders.Feed()
			if defect != dropsOnError && defect != exitsOnError {
				c.env.Inject(service.Redeploy())
			}
			if defect != commitsAtShutdown && defect != startsOver {
				c.env.Inject(a.db.Down().For(time.Second))
			}
			c.orders.RequireHandled(10 * time.Second)
		})
	}
}

func TestRedeployOfAServiceWhoseConsumerIsOpenedElsewhereIsNotMet(t *testing.T) {
	t.Parallel()
	casetest.Virtual(t, func(t *testing.T) {
		o := casetest.Run(t, kgo.NewClient, func(env *testenv.Env) {
			c := startTopic(t, env, numbered.Spec{})
			c.handleWith(c.report)
			service := env.RunService(func(ctx context.Context) error {
				<-ctx.Done()
				return nil
			})
			c.orders.Feed()
			env.Inject(service.Redeploy())
			c.orders.RequireHandled(10 * time.Second)
		})
		assert.Equal(t, "fault-not-met", o.Attrs["reason_kind"], o.Text())
		assert.Contains(t, o.Attrs["reason"], "open and close the client inside the function")
	})
}
