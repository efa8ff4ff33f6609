package kafkatxn

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// The coordinator accepts a commit, but the connection ends before the response arrives, so the client cannot know the
// outcome. The commit must still return, and its result must be true: consumers see all of the records once, or none of
// them.
func TestCommitReportsOutcomeWhenResponseIsLost(t *testing.T) {
	t.Parallel()
	withoutResponse(t, commitResponseLost, (*testenv.Kafka).Lose)
}

// The coordinator accepts a commit, but its response never arrives on a connection that stays open, so only a timeout
// ends the client's wait. The commit must still return, and its result must be true: consumers see all of the records
// once, or none of them.
func TestCommitReportsOutcomeWhenResponseIsDropped(t *testing.T) {
	t.Parallel()
	withoutResponse(t, commitResponseDropped, (*testenv.Kafka).Drop)
}

// withoutResponse runs a commit whose first response the client never gets.
func withoutResponse(t *testing.T, k testenv.Case, fault func(*testenv.Kafka, testenv.KafkaFrames) testenv.Fault) {
	t.Helper()
	for _, version := range testenv.KafkaVersions("4.4.0") {
		t.Run(version, func(t *testing.T) {
			env := testenv.Incident(t, commitIssue, kgo.NewClient, k)

			// Setup: a producer has an open transaction with three records.
			c := newCommitting(t, env, testenv.KafkaSpec{Version: version})

			// Fault: the client does not get the first response to its commit.
			missing := env.Inject(fault(c.kafka, firstResponse).Then(c.begins))
			missing.Heal()

			// Expectation: the commit returns, consumers see what it has reported, and the next transaction is
			// committed.
			c.settles()
		})
	}
}

var commitResponseLost = testenv.Case{
	Name: "kafkatxn/commit-answer-lost",
	Claim: "a commit whose response is lost with its connection returns within " +
		"its bound and reports what happened: all records or none, once",
	Concurrent: true,
	KnownGood:  commitHolds,
}

var commitResponseDropped = testenv.Case{
	Name: "kafkatxn/commit-answer-dropped",
	Claim: "a commit whose response is dropped on an open connection returns " +
		"within its bound and reports what happened: all records or none, once",
	Concurrent: true,
	KnownGood:  commitHolds,
}
