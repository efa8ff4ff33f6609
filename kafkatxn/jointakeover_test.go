package kafkatxn

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A group's coordinator hangs, but its host still accepts connections. Another broker takes over the group, yet
// franz-go keeps waiting for the old one. A member that joins meanwhile is admitted only after about 46 s, which is its
// session timeout plus a second, while a fresh member is admitted immediately.
//
// The workaround is a SessionTimeout and a RebalanceTimeout a little above the broker's session timeout.
func TestMemberJoinsAtNewCoordinatorWhileOldOneHangs(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", kgo.NewClient, joinTakeover)

	// Setup and fault: on three brokers, the group's coordinator is paused, and then a member starts. The hung broker
	// is fenced after 15 s.
	j := newJoining(t, env)

	// Expectation: the member is admitted and reads within 30 s.
	env.Witness("a fresh member joins and reads", j.freshJoins(groupID))
	env.Named("member/joins").Recovers(joinsAndReads, 30*time.Second, j.reader.hasRead("before"))
}

var joinTakeover = testenv.Case{
	Name:   "kafkatxn/join-takeover",
	Claim:  "a member that joins while the group coordinator hangs is admitted by the next coordinator",
	Shares: true,
	Cohort: "coordinator hangs",
	KnownBad: []testenv.Combination{
		{
			Client: "v1.22.3", Broker: "3.9.2", Evidence: waitsForOldCoordinator, Fails: joinsAndReads, Open: notReported,
			Symptom: testenv.Stall, Versions: ">=v1.22.2",
		},
		{
			Client: "v1.22.3", Broker: "4.4.0", Evidence: waitsForOldCoordinator, Fails: joinsAndReads, Open: notReported,
			Symptom: testenv.Stall, Versions: ">=v1.22.2",
		},
		{
			Client: "v1.22.4", Broker: "3.9.2", Versions: ">=v1.22.4", Evidence: waitsForOldCoordinator,
			Fails: joinsAndReads, Open: notReported, Symptom: testenv.Stall,
		},
	},
}

const (
	joinsAndReads = "the member joins the group and reads"

	waitsForOldCoordinator = "the member does not join within 30 s, because it waits for the hung coordinator " +
		"after another broker has taken over; a fresh member joins"
)
