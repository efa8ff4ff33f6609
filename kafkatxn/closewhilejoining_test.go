package kafkatxn

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/background"
	"github.com/brokerfault/brokerfault/testenv"
)

// A service shuts down while its consumer is joining a group whose coordinator hangs. According to franz-go's
// documentation, Close returns immediately if LeaveGroupContext was first called with a canceled context. But Close
// waits for the pending JoinGroup, and so blocks for about 46 s, which is the session timeout plus a second.
//
// The workaround is a SessionTimeout and a RebalanceTimeout a little above the broker's session timeout.
func TestCloseReturnsWhileMemberJoinsAtHungCoordinator(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", kgo.NewClient, closeWhileJoining)

	// Setup and fault: on three brokers, the group's coordinator is paused, and then a member starts.
	j := newJoining(t, env)
	// Close has nothing to wait for if the member has not begun to join.
	env.Within("the member begins to join", 12*time.Second, func(context.Context) error {
		if env.Log("member").Count("joining group") == 0 {
			return errors.New("its log does not show a join")
		}
		return nil
	})

	// Expectation: after leaving with a canceled context, Close returns within 20 s.
	closing := background.NewCall()
	env.Go(func(ctx context.Context) {
		ended, cancel := context.WithCancel(ctx)
		cancel()
		_ = j.member.LeaveGroupContext(ended) // It returns the context's error.
		j.member.CloseAllowingRebalance()
		closing.Finish(nil)
	})
	env.Witness("a fresh member of another group joins and reads", j.freshJoins("other"))
	env.Recovers(isClosed, 20*time.Second, closing.Returns)
}

var closeWhileJoining = testenv.Case{
	Name:   "kafkatxn/close-while-joining",
	Claim:  "a member that joins while the group coordinator hangs closes immediately after leaving with a context that is done",
	Shares: true,
	Cohort: "coordinator hangs",
	KnownBad: []testenv.Combination{
		{
			Client: "v1.22.3", Broker: "3.9.2", Evidence: waitsForJoin, Fails: isClosed, Open: notReported,
			Symptom: testenv.Stall, Versions: ">=v1.22.2",
		},
		{
			Client: "v1.22.3", Broker: "4.4.0", Evidence: waitsForJoin, Fails: isClosed, Open: notReported,
			Symptom: testenv.Stall, Versions: ">=v1.22.2",
		},
		{
			Client: "v1.22.4", Broker: "3.9.2", Versions: ">=v1.22.4", Evidence: waitsForJoin,
			Fails: isClosed, Open: notReported, Symptom: testenv.Stall,
		},
	},
}

const (
	isClosed     = "the close returns"
	waitsForJoin = "Close does not return within 20 s, because it waits for a JoinGroup request to the hung coordinator"
)
