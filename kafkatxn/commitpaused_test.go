package kafkatxn

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A transaction's coordinator hangs while the producer commits. The commit may succeed or fail, but it must return once
// the coordinator is back, and its result must be true: consumers see all of the records once, or none of them.
func TestCommitOutlastsPausedCoordinator(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, commitIssue, kgo.NewClient, commitPaused)

	// Setup: a producer has an open transaction with three records.
	c := newCommitting(t, env, testenv.KafkaSpec{})

	// Fault: the only broker hangs for 5 s, and the commit begins meanwhile.
	paused := env.Inject(c.kafka.Pause().Then(c.begins))
	env.Holds("the commit is not reported as done", 5*time.Second, c.notDone)
	paused.Heal()

	// Expectation: the commit returns, consumers see what it has reported, and the next transaction is committed.
	c.settles()
}

var commitPaused = testenv.Case{
	Name:      "kafkatxn/commit-paused",
	Claim:     "a commit while its coordinator hangs returns within its bound and reports what happened: all records or none, once",
	Shares:    true,
	KnownGood: commitHolds,
}
