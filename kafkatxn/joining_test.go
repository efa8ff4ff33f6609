package kafkatxn

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/franzkit"
	"github.com/brokerfault/brokerfault/testenv"
)

const groupID = "group"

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
	j.healthy("a record is stored", franzkit.Sends(j.plain, "before"), j.reads("a member", first))
	first.CloseAllowingRebalance()

	j.env.Inject(j.coordinator(j.kafka.GroupCoordinator, groupID).Pause().Lasting())
	j.member = j.joins("member")
	j.reader = j.reads("the member", j.member)
	return j
}

func (f *fixture) joins(name string) *kgo.Client {
	return f.orders.NewClient(name, f.member(groupID)...)
}

// member returns the options of a client that joins a group, commits nothing and detects a silent
// broker after two seconds.
func (f *fixture) member(group string) []kgo.Opt {
	return []kgo.Opt{
		kgo.ConsumeTopics(f.orders.Name), kgo.ConsumerGroup(f.id(group)),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.DisableAutoCommit(),
		kgo.RequestTimeoutOverhead(2 * time.Second), kgo.RetryBackoffFn(shortBackoff),
	}
}

// freshJoins returns a probe in which a fresh member joins the group and reads.
func (f *fixture) freshJoins(group string) testenv.Probe {
	return func(ctx context.Context) error { return f.witnessReads(ctx, []string{"before"}, f.member(group)...) }
}
