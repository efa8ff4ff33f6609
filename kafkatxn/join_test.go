package kafkatxn

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

const (
	groupID  = "group"
	isLetIn  = "the member is let in and reads"
	isClosed = "the close returns"

	asksOnToJoin = "let in after 46.4 s, its session timeout of 45 s and a second: another broker has the group once the one that hangs is fenced, but the client asks the one that hangs; a fresh member is let in at once"
	waitsForJoin = "returns 46.1 s after it was called: it waits for the join that was left, and the join for the coordinator that hangs, for the session timeout of 45 s"
)

// joining is a fixture with a member that joins its group while the coordinator hangs.
type joining struct {
	*fixture
	member *kgo.Client
	reader *reader
}

func newJoining(t *testing.T, env *testenv.Env) *joining {
	t.Helper()
	// The broker session timeout is raised from its default of 9 s. The hung broker must still be the coordinator when
	// the member joins, and a client whose seed broker hangs joins late.
	j := &joining{fixture: newFixture(t, env, testenv.KafkaSpec{Brokers: 3, Config: map[string]string{
		"broker.session.timeout.ms": "15000", "broker.heartbeat.interval.ms": "2000",
	}})}
	first := j.joins("first")
	j.healthy("a record is stored", produces(j.plain, "before"), j.reads("a member", first))
	first.CloseAllowingRebalance()

	j.env.Inject(j.kafka.Node(j.coordinator(ofGroup, j.id(groupID))).Pause().Lasting())
	j.member = j.joins("member")
	j.reader = j.reads("the member", j.member)
	return j
}

func (f *fixture) joins(name string) *kgo.Client { return f.client(name, f.member(groupID)...) }

// member returns the options of a client that joins a group, commits nothing and detects a silent
// broker after two seconds.
func (f *fixture) member(group string) []kgo.Opt {
	return []kgo.Opt{
		kgo.ConsumeTopics(f.orders), kgo.ConsumerGroup(f.id(group)),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.DisableAutoCommit(),
		kgo.RequestTimeoutOverhead(2 * time.Second), kgo.RetryBackoffFn(shortBackoff),
	}
}

// freshJoins returns a probe in which a fresh member joins the group and reads.
func (f *fixture) freshJoins(group string) testenv.Probe {
	return func(ctx context.Context) error { return f.witnessReads(ctx, []string{"before"}, f.member(group)...) }
}

// The hung broker is fenced after 15 s here. Another broker then becomes the group coordinator and admits members
// immediately.
func TestMemberIsLetInByBrokerThatTakesOver(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", underTest, testenv.Case{
		Name:   "kafkatxn/join-takeover",
		Claim:  "a member that joins while the group coordinator hangs is admitted by the next coordinator",
		Shares: true,
		Cohort: "coordinator hangs",
		KnownBad: []testenv.Combination{
			{Client: "v1.22.3", Broker: "3.9.2", Evidence: asksOnToJoin, Fails: isLetIn, Open: notReported, Symptom: testenv.Stall, Versions: ">=v1.22.2"},
			{Client: "v1.22.3", Broker: "4.4.0", Evidence: asksOnToJoin, Fails: isLetIn, Open: notReported, Symptom: testenv.Stall, Versions: ">=v1.22.2"},
			{
				Client: "v1.22.4", Broker: "3.9.2", Versions: ">=v1.22.4", Evidence: "let in after 47.7 s",
				Fails: isLetIn, Open: notReported, Symptom: testenv.Stall,
			},
		},
	})
	j := newJoining(t, env)
	env.Witness("a fresh member is let in and reads", j.freshJoins(groupID))
	env.Recovers(isLetIn, 30*time.Second, j.reader.hasRead("before"))
}

// Close waits until the member has left the group. According to franz-go's documentation, Close returns immediately if
// LeaveGroupContext was first called with a canceled context.
func TestMemberIsClosedWhileItJoins(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", underTest, testenv.Case{
		Name:   "kafkatxn/close-while-joining",
		Claim:  "a member that joins while the group coordinator hangs closes immediately after leaving with a context that is done",
		Shares: true,
		Cohort: "coordinator hangs",
		KnownBad: []testenv.Combination{
			{Client: "v1.22.3", Broker: "3.9.2", Evidence: waitsForJoin, Fails: isClosed, Open: notReported, Symptom: testenv.Stall, Versions: ">=v1.22.2"},
			{Client: "v1.22.3", Broker: "4.4.0", Evidence: waitsForJoin, Fails: isClosed, Open: notReported, Symptom: testenv.Stall, Versions: ">=v1.22.2"},
			{
				Client: "v1.22.4", Broker: "3.9.2", Versions: ">=v1.22.4", Evidence: "returns after 46.1 s",
				Fails: isClosed, Open: notReported, Symptom: testenv.Stall,
			},
		},
	})
	j := newJoining(t, env)
	// Close has nothing to wait for if the member has not begun to join.
	env.Within("the member asks to be let in", 12*time.Second, func(context.Context) error {
		if env.Log("member").Count("joining group") == 0 {
			return errors.New("its log does not say so")
		}
		return nil
	})
	var closed atomic.Bool
	env.Go(func(ctx context.Context) {
		ended, cancel := context.WithCancel(ctx)
		cancel()
		_ = j.member.LeaveGroupContext(ended) // It returns the context's error.
		j.member.CloseAllowingRebalance()
		closed.Store(true)
	})
	env.Witness("a fresh member of another group is let in and reads", j.freshJoins("other"))
	env.Recovers(isClosed, 20*time.Second, func(context.Context) error {
		if !closed.Load() {
			return errors.New("it has not returned")
		}
		return nil
	})
}
