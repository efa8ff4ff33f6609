package kafkatxn

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A transaction's coordinator hangs, but its host still accepts connections, and another broker takes over. franz-go
// looks for a new coordinator when a dial fails or a response tells it to, but not when a request times out. So it
// keeps sending the commit to the hung broker: v1.22.3 for all of its RetryTimeout, 30 s by default, and v1.22.4 until
// the commit's context ends.
//
// The workaround for v1.22.3 is a RetryTimeout a little above the broker's session timeout.
func TestCommitFailsOverWhileCoordinatorHangs(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", kgo.NewClient, takeover)

	// Setup: on three brokers, a producer has an open transaction with three records.
	c := newCommitting(t, env, threeBrokers(env))

	// Fault: the coordinator is paused for the rest of the test, and the commit begins. The hung broker is fenced after
	// 5 s, and one more request to it may take 2 s to time out.
	env.Inject(c.coordinator(c.kafka.TransactionCoordinator, commitID).Pause().Then(c.begins).Lasting())

	// Expectation: the commit returns within 20 s, and consumers see what it has reported. If it does not return, the
	// witness commits with the same transactional ID, which fences the client.
	env.Witness("a rebuilt client commits", c.rebuiltCommits)
	c.fenced = !env.Named("commit/returns").Recovers(returnsInTime, 20*time.Second, c.returned)
	c.settles()
}

var takeover = testenv.Case{
	Name:   "kafkatxn/commit-takeover",
	Claim:  "a commit whose coordinator hangs goes to the broker that takes over, and reports what happened: all records or none, once",
	Shares: true,
	KnownBad: []testenv.Combination{
		{
			Client: "v1.22.3", Broker: "3.9.2", Evidence: keepsRetrying,
			Fails: returnsInTime, Open: notReported, Symptom: testenv.Stall, Versions: ">=v1.22.2",
		},
		{
			Client: "v1.22.3", Broker: "4.4.0", Evidence: keepsRetrying,
			Fails: returnsInTime, Open: notReported, Symptom: testenv.Stall, Versions: ">=v1.22.2",
		},
		{
			Client: "v1.22.4", Broker: "3.9.2", Evidence: keepsRetrying,
			Fails: returnsInTime, Open: notReported,
			Symptom: testenv.Stall, Versions: ">=v1.22.4",
		},
	},
}

const (
	returnsInTime = "the commit returns while the other two brokers are running"
	keepsRetrying = "the commit does not return within 20 s, because the client keeps retrying the hung coordinator " +
		"after another broker has taken over; a rebuilt client commits"
)
