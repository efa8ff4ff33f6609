package kafkatxn

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
)

const (
	commitID = "committing"
	// witnessValue is the record of the witness, which the checks after it ignore.
	witnessValue = "witness"
	// commitBound is how long a commit may take to return after the end of its fault.
	commitBound = 30 * time.Second
	asReported  = "the visible records match the result of the commit: all or none, once"
)

// inTransaction are the records of the transaction whose commit a fault hits.
var inTransaction = []string{"one", "two", "three"}

// committing is a fixture with an open transaction whose records are all stored.
type committing struct {
	*fixture
	client    *kgo.Client
	committed *reader
	// outcome is what the commit returned.
	outcome atomic.Pointer[commitOutcome]
	// allShow is an optional witness that the broker has committed the whole transaction.
	allShow testenv.Probe
	// fenced says that the witness has taken over the transactional ID.
	fenced bool
}

type commitOutcome struct{ err error }

func newCommitting(t *testing.T, env *testenv.Env, spec testenv.KafkaSpec) *committing {
	t.Helper()
	f := newFixture(t, env, spec)
	c := &committing{
		fixture:   f,
		client:    f.committer("client"),
		committed: f.reader("read_committed", kgo.ReadCommitted()),
	}
	f.healthy("the client commits", testenv.NoRetry(commits(c.client, "before")), c.committed)
	env.Within("a transaction is open", 10*time.Second, testenv.NoRetry(func(ctx context.Context) error {
		return opens(ctx, c.client, inTransaction...)
	}))
	return c
}

// committer returns a client that notices a silent broker after two seconds.
func (f *fixture) committer(name string) *kgo.Client {
	return f.orders.NewClient(name, f.committing()...)
}

func (f *fixture) committing() []kgo.Opt {
	// The transaction must not time out while the broker's restart waits for its turn on a busy machine.
	return append(f.transactional(commitID, 10*time.Minute), kgo.RequestTimeoutOverhead(2*time.Second), kgo.RetryBackoffFn(shortBackoff))
}

// rebuiltCommits is the witness for a client that does not commit. It commits with a new client that has the same
// transactional ID.
func (f *fixture) rebuiltCommits(ctx context.Context) error {
	c, err := kgo.NewClient(f.orders.Options("witness", f.committing()...)...)
	if err != nil {
		return err
	}
	defer c.Close()
	return commits(c, witnessValue)(ctx)
}

func shortBackoff(int) time.Duration { return 200 * time.Millisecond }

// begins starts the commit, which the fault should hit.
func (c *committing) begins(context.Context) error {
	c.env.Go(func(ctx context.Context) {
		// The timeout is far beyond commitBound, to find commits that do not return by
		// themselves.
		ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
		defer cancel()
		c.outcome.Store(&commitOutcome{c.client.EndTransaction(ctx, kgo.TryCommit)})
	})
	return nil
}

// notDone succeeds as long as the commit is not reported as done. It may have returned
// with an error: a client need not wait for its coordinator.
func (c *committing) notDone(context.Context) error {
	if o := c.outcome.Load(); o != nil && o.err == nil {
		return errors.New("the commit was reported as done while nothing could be committed")
	}
	return nil
}

// returned succeeds once the commit has returned, with or without an error.
func (c *committing) returned(context.Context) error {
	if c.outcome.Load() == nil {
		return errors.New("the commit has not returned")
	}
	return nil
}

// settles checks that the commit returns, and that its result is true: all records are committed
// or none, each once. Then the producer must resume: the same client after a commit that
// succeeded, or else a client rebuilt with the same transactional ID.
func (c *committing) settles() {
	c.t.Helper()
	c.env.Recovers("the commit returns", commitBound, c.returned)
	if c.outcome.Load() == nil {
		return // a known stall leaves no result to verify
	}
	shows, reported := []string{"before"}, 0
	next := c.client
	if err := c.outcome.Load().err; err == nil {
		shows, reported = append(shows, inTransaction...), 1
	} else if !c.fenced {
		c.env.Note("the commit returned: %v", err)
		c.env.Within("the transaction is aborted after the failed commit", commitBound, testenv.NoRetry(func(ctx context.Context) error {
			return aborts(ctx, c.client)
		}))
	}
	if reported == 0 || c.fenced {
		next = c.rebuilt()
	}
	c.env.RecordCount("commit_reported_done", reported)
	c.env.Within("the next transaction is committed", commitBound, commits(next, "next"))
	if c.allShow != nil {
		c.env.Witness("the coordinator had committed: a fresh consumer reads the records", c.allShow)
	}
	c.env.Named("commit/as-reported", "commit/returns").
		Within(asReported, 15*time.Second, c.committed.hasRead(append(shows, "next")...))
}

// rebuilt returns a client rebuilt with the same transactional ID.
func (c *committing) rebuilt() *kgo.Client {
	return c.committer("rebuilt")
}

const commitIssue = "https://github.com/twmb/franz-go/issues/855"

// commitHolds lists the combinations for which the claims about commits were seen to hold.
var commitHolds = []testenv.Combination{{Client: "v1.22.3", Broker: "3.9.2"}, {Client: "v1.22.3", Broker: "4.4.0"}}

// firstResponse is the response to the commit.
var firstResponse = testenv.KafkaResponses(kmsg.EndTxn.Int16()).Only(1)
