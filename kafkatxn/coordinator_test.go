package kafkatxn

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv"
)

const commitIssue = "https://github.com/twmb/franz-go/issues/855"

// commitHolds lists the combinations for which the claims about commits were seen to hold.
var commitHolds = []testenv.Combination{{Client: "v1.22.3", Broker: "3.9.2"}, {Client: "v1.22.3", Broker: "4.4.0"}}

func TestCommitOutlastsPausedCoordinator(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, commitIssue, underTest, testenv.Case{
		Name:      "kafkatxn/commit-paused",
		Claim:     "a commit while its coordinator hangs returns within its bound and reports what happened: all records or none, once",
		Shares:    true,
		KnownGood: commitHolds,
	})
	c := newCommitting(t, env, testenv.KafkaSpec{})
	paused := env.Inject(c.kafka.Pause().Then(c.begins))
	env.Holds("the commit is not reported as done", 5*time.Second, c.notDone)
	paused.Heal()
	c.settles()
}

func TestCommitOutlastsKilledCoordinator(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, commitIssue, underTest, testenv.Case{
		Name:      "kafkatxn/commit-killed",
		Claim:     "a commit while its coordinator is down returns within its bound and reports what happened: all records or none, once",
		Shares:    true,
		KnownGood: commitHolds,
	})
	c := newCommitting(t, env, testenv.KafkaSpec{})
	killed := env.Inject(c.kafka.Kill().Then(c.begins))
	env.Holds("the commit is not reported as done", 2*time.Second, c.notDone)
	killed.Heal()
	c.settles()
}

// TestCommitReportsOutcomeWhenCoordinatorDiesAfterAccepting kills the coordinator after it has decided to
// commit and before the client gets the response.
func TestCommitReportsOutcomeWhenCoordinatorDiesAfterAccepting(t *testing.T) {
	t.Parallel()
	const abortedToo = "the commit returns an error while the coordinator is down, the abort that the client's documentation asks for returns none, " +
		"and the records are committed: whoever repeats them has them twice"
	env := testenv.Incident(t, commitIssue, underTest, testenv.Case{
		Name:   "kafkatxn/commit-killed-after",
		Claim:  "a commit whose coordinator is killed after it has accepted it, and before it responds, returns within its bound and reports what happened: all records or none, once",
		Shares: true,
		KnownBad: []testenv.Combination{
			{Client: "v1.22.3", Broker: "3.5.1", Evidence: abortedToo, Fails: asReported, Symptom: testenv.Phantom, Versions: ">=v1.22.2 <v1.22.4"},
			{Client: "v1.22.3", Broker: "3.9.2", Evidence: abortedToo, Fails: asReported, Symptom: testenv.Phantom, Versions: ">=v1.22.2 <v1.22.4"},
			{Client: "v1.22.3", Broker: "4.4.0", Evidence: abortedToo, Fails: asReported, Symptom: testenv.Phantom, Versions: ">=v1.22.2 <v1.22.4"},
			{Client: "v1.18.1", Broker: "3.9.2", Evidence: abortedToo, Fails: asReported, Symptom: testenv.Phantom, Versions: ">=v1.18.1 <v1.22.4"},
		},
		KnownGood: []testenv.Combination{{Client: "v1.22.4", Broker: "3.9.2"}, {Client: "v1.22.4", Broker: "4.4.0"}},
	})
	c := newCommitting(t, env, testenv.KafkaSpec{})
	// Drop the response instead of holding it: a held response is still delivered when the connection
	// ends.
	missing := env.Inject(c.kafka.Drop(firstResponse).Then(c.begins))
	killed := env.Inject(c.kafka.Kill())
	env.Holds("the commit is not reported as done", 2*time.Second, c.notDone)
	missing.Heal()
	killed.Heal()
	env.Witness("a rebuilt client commits", c.rebuiltCommits)
	c.allShow = c.freshReads(append([]string{"before"}, append(inTransaction, "next")...)...)
	c.settles()
}

// firstResponse is the response to the commit.
var firstResponse = testenv.KafkaResponses(kmsg.EndTxn.Int16()).Only(1)

func TestCommitReportsOutcomeWhenAnswerIsLost(t *testing.T) {
	t.Parallel()
	withoutResponse(t, testenv.Case{
		Name:       "kafkatxn/commit-answer-lost",
		Claim:      "a commit whose response is lost with its connection returns within its bound and reports what happened: all records or none, once",
		Concurrent: true,
		KnownGood:  commitHolds,
	}, (*testenv.Kafka).Lose)
}

func TestCommitReportsOutcomeWhenNoAnswerComes(t *testing.T) {
	t.Parallel()
	withoutResponse(t, testenv.Case{
		Name:       "kafkatxn/commit-answer-dropped",
		Claim:      "a commit whose response is dropped on an open connection returns within its bound and reports what happened: all records or none, once",
		Concurrent: true,
		KnownGood:  commitHolds,
	}, (*testenv.Kafka).Drop)
}

// withoutResponse runs a commit whose first response the client never gets.
func withoutResponse(t *testing.T, k testenv.Case, fault func(*testenv.Kafka, testenv.KafkaFrames) testenv.Fault) {
	t.Helper()
	for _, version := range testenv.KafkaVersions("4.4.0") {
		t.Run(version, func(t *testing.T) {
			env := testenv.Incident(t, commitIssue, underTest, k)
			c := newCommitting(t, env, testenv.KafkaSpec{Version: version})
			missing := env.Inject(fault(c.kafka, firstResponse).Then(c.begins))
			missing.Heal()
			c.settles()
		})
	}
}

func TestCommitGoesToCoordinatorThatTakesOver(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, commitIssue, underTest, testenv.Case{
		Name:      "kafkatxn/commit-failover",
		Claim:     "a commit whose coordinator is killed, with two brokers left, returns within its bound and reports what happened: all records or none, once",
		Shares:    true,
		KnownGood: commitHolds,
	})
	c := newCommitting(t, env, threeBrokers(env))
	failover := c.kafka.Node(c.coordinator(ofTransaction, c.id(commitID))).Kill().Then(c.begins)
	env.Inject(failover.Lasting()) // the others take over
	c.settles()
}

// notReported marks entries for which a search found no public report.
const notReported = "seen here, no report of it was found"

// givesUpWithin is how long a commit is given to end with an error while the broker is down. From v1.22.4 on, the
// client retries until a broker responds.
const givesUpWithin = 15 * time.Second

// TestSameClientGoesOnAfterAbortOfUnconfirmedCommit covers a commit while no broker responds. According to the client's
// documentation, the same client can abort after such a commit has returned a network error.
func TestSameClientGoesOnAfterAbortOfUnconfirmedCommit(t *testing.T) {
	t.Parallel()
	const (
		resumes        = "the same client commits the next transaction"
		fencedByItself = "not recovered in 30 s: the abort reloads the producer ID with its old epoch, which the coordinator's own abort has raised: PRODUCER_FENCED, final for this client; a rebuilt client commits"
	)
	env := testenv.Incident(t, commitIssue, underTest, testenv.Case{
		Name:   "kafkatxn/unconfirmed-commit-same-client",
		Claim:  "a client whose commit found no broker commits the next transaction, after an abort if the commit returned an error",
		Shares: true,
		KnownBad: []testenv.Combination{
			{
				Client: "v1.22.3", Broker: "3.5.1", Evidence: fencedByItself,
				Fails: resumes, Symptom: testenv.Stall, Versions: ">=v1.22.2 <v1.22.4",
			},
			{
				Client: "v1.22.3", Broker: "3.9.2", Evidence: fencedByItself,
				Fails: resumes, Symptom: testenv.Stall, Versions: ">=v1.22.2 <v1.22.4",
			},
		},
		KnownGood: []testenv.Combination{{Client: "v1.22.3", Broker: "4.4.0"}, {Client: "v1.22.4", Broker: "3.9.2"}, {Client: "v1.22.4", Broker: "4.4.0"}},
	})
	c := newCommitting(t, env, testenv.KafkaSpec{})
	env.Witness("a rebuilt client commits", c.rebuiltCommits)
	killed := env.Inject(c.kafka.Kill().Then(c.begins))
	began := time.Now()
	env.Within("the commit returns with an error, or goes on asking", commitBound, func(ctx context.Context) error {
		if time.Since(began) < givesUpWithin && c.returned(ctx) != nil {
			return errors.New("it may still return")
		}
		return c.notDone(ctx)
	})
	killed.Heal()
	env.Within("the commit has returned", commitBound, c.returned)
	shows := []string{"before"}
	if c.outcome.Load().err == nil {
		shows = append(shows, inTransaction...)
	} else {
		env.Within("what was not committed is aborted", commitBound, testenv.NoRetry(func(ctx context.Context) error { return aborts(ctx, c.client) }))
	}
	// Recovers would be wrong here, because its clock began before the waits above.
	env.Within(resumes, env.ByProfile(10*time.Second, commitBound), commits(c.client, "next"))
	env.Within("the next shows, and before it what was reported", 15*time.Second, c.committed.hasRead(append(shows, "next")...))
}
