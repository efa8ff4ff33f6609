package kafkametadata

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

var leaderMoved = testenv.Case{
	Name:   "kafkametadata/leader-moved",
	Claim:  "when a partition leader moves or is killed, the producer resumes promptly, and each record is stored exactly once, in order",
	Client: underTest,
	Shares: true,
}

func TestRecordsGoOnWhenTheirLeaderMovesOrIsKilled(t *testing.T) {
	t.Parallel()
	env := testenv.New(t, leaderMoved)
	kafka, orders, _ := withTwoTopics(t, env, testenv.KafkaSpec{Brokers: 3})
	knowsMoves(env, kafka)
	a := newAdmin(t, env, kafka)
	c := underTestIn(t, env, kafka)
	streams := startStreams(env, c, orders)
	s := streams[0]
	leader := a.leader(t, orders)
	for range 2 {
		leader = leader%3 + 1
		s.restarts()
		env.Inject(a.moved(orders, leader))
		env.Recovers("the records go on at the new leader", 10*time.Second, s.goesOn())
		env.Note("the longest gap was %v", s.longestGap())
	}
	s.restarts()
	killed := env.Inject(kafka.Node(int(leader)).Kill())
	// The killed broker may lead the controllers as well. Then they elect another one first, which took 15 s where 20
	// threads competed for 2 processors.
	env.Within("the records go on at another leader", 30*time.Second, s.goesOn())
	env.RecordCount("longest_gap_ms_killed", int(s.longestGap().Milliseconds()))
	killed.Heal()
	env.Recovers("they go on when the killed broker is back", 10*time.Second, s.goesOn())
	readBack(env, kafka, streams...)
}

// leader returns the broker that leads the topic's only partition.
func (a admin) leader(t *testing.T, topic string) int32 {
	t.Helper()
	d, err := a.topic(t.Context(), topic)
	require.NoError(t, err)
	return d.Partitions[0].Leader
}
