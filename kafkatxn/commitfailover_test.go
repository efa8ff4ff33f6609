package kafkatxn

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A transaction's coordinator is killed and stays down, and another broker takes over. The commit must return without
// the old broker, and its result must be true: consumers see all of the records once, or none of them.
func TestCommitFailsOverAfterCoordinatorIsKilled(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, commitIssue, kgo.NewClient, commitFailover)

	// Setup: on three brokers, a producer has an open transaction with three records.
	c := newCommitting(t, env, threeBrokers(env))

	// Fault: the coordinator is killed, and the commit begins.
	failover := c.coordinator(c.kafka.TransactionCoordinator, commitID).Kill().Then(c.begins)
	env.Inject(failover.Lasting()) // the others take over

	// Expectation: the commit returns, consumers see what it has reported, and the next transaction is committed.
	c.settles()
}

var commitFailover = testenv.Case{
	Name: "kafkatxn/commit-failover",
	Claim: "a commit whose coordinator is killed, with two brokers left, " +
		"returns within its bound and reports what happened: all records or none, once",
	Shares:    true,
	KnownGood: commitHolds,
}
