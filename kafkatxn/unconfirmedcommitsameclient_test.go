package kafkatxn

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A commit returns a network error because the coordinator is down. According to franz-go's documentation, the caller
// then aborts with the same client. Before v1.22.4, on brokers without transaction version 2 (KIP-890), that abort ends
// in PRODUCER_FENCED, which is fatal for the client: it reloads its producer ID with the epoch that the coordinator's
// own abort has just incremented.
//
// Nothing is lost or duplicated, and a new client with the same transactional ID works.
func TestSameClientCommitsAgainAfterAnUnconfirmedCommit(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, commitIssue, kgo.NewClient, unconfirmedCommit)

	// Setup: a producer has an open transaction with three records.
	c := newCommitting(t, env, testenv.KafkaSpec{})
	env.Witness("a rebuilt client commits", c.rebuiltCommits)

	// Fault: the only broker is killed, and the commit begins. The broker restarts once the commit has failed, or after
	// 15 s.
	killed := env.Inject(c.kafka.Kill().Then(c.begins))
	began := time.Now()
	env.Within("the commit returns an error, or keeps retrying", commitBound, func(ctx context.Context) error {
		if time.Since(began) < givesUpWithin && c.returned(ctx) != nil {
			return errors.New("it may still return")
		}
		return c.notDone(ctx)
	})
	killed.Heal()

	// Expectation: after an abort if the commit has failed, the same client commits the next transaction.
	env.Within("the commit has returned", commitBound, c.returned)
	shows := []string{"before"}
	if c.outcome.Load().err == nil {
		shows = append(shows, inTransaction...)
	} else {
		env.Within("the transaction is aborted after the failed commit", commitBound, testenv.NoRetry(func(ctx context.Context) error {
			return aborts(ctx, c.client)
		}))
	}
	// Recovers would be wrong here, because its clock began before the waits above.
	env.Within(commitsNext, env.ByProfile(10*time.Second, commitBound), commits(c.client, "next"))
	env.Within("the visible records match the results of both commits", 15*time.Second, c.committed.hasRead(append(shows, "next")...))
}

var unconfirmedCommit = testenv.Case{
	Name:   "kafkatxn/unconfirmed-commit-same-client",
	Claim:  "a client whose commit found no broker commits the next transaction, after an abort if the commit returned an error",
	Shares: true,
	KnownBad: []testenv.Combination{
		{
			Client: "v1.22.3", Broker: "3.5.1", Evidence: fencedByItself,
			Fails: commitsNext, Symptom: testenv.Stall, Versions: ">=v1.22.2 <v1.22.4",
		},
		{
			Client: "v1.22.3", Broker: "3.9.2", Evidence: fencedByItself,
			Fails: commitsNext, Symptom: testenv.Stall, Versions: ">=v1.22.2 <v1.22.4",
		},
	},
	KnownGood: []testenv.Combination{
		{Client: "v1.22.3", Broker: "4.4.0"}, {Client: "v1.22.4", Broker: "3.9.2"}, {Client: "v1.22.4", Broker: "4.4.0"},
	},
}

const (
	commitsNext    = "the same client commits the next transaction"
	fencedByItself = "the next transaction fails with PRODUCER_FENCED: the abort reloads the producer ID with its old epoch, " +
		"which the coordinator's own abort has incremented; a rebuilt client commits"
)

// givesUpWithin is how long a commit is given to end with an error while the broker is down. From v1.22.4 on, the
// client retries until a broker responds.
const givesUpWithin = 15 * time.Second
