package acceptance

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// sender is a case whose client has sent steadily so far. It has no numbered topic, so only the links can show a recovery.
type sender struct {
	env    *testenv.Env
	kafka  *testenv.Kafka
	client *kgo.Client
}

func startSender(t testing.TB) sender {
	env, k, topic := startWithTopic(t, testenv.KafkaSecurity{})
	client, err := newClient(k, kgo.DefaultProduceTopic(topic), kgo.MetadataMinAge(500*time.Millisecond))
	require.NoError(t, err)
	env.CloseAtEnd("the client", client.Close)
	s := sender{env, k, client}
	env.Holds("it sends", 4*time.Second, s.send)
	return s
}

func (s sender) send(ctx context.Context) error {
	return s.client.ProduceSync(ctx, kgo.StringRecord("event")).FirstErr()
}

func (s sender) cut() { s.env.Inject(s.kafka.Cut().For(time.Second)) }

// closeInCut closes the client during an outage, so that even its last request does not reach the broker.
func (s sender) closeInCut() {
	cut := s.env.Inject(s.kafka.Cut())
	s.client.Close()
	cut.Heal()
}

func (s sender) checkNothing() {
	s.env.Holds("something else holds", 3*time.Second, func(context.Context) error { return nil })
}

// rejectSends makes every later send fail, and keeps the client trying.
func (s sender) rejectSends(as func(testenv.Fault) testenv.Fault) {
	rejection := s.kafka.Fail(testenv.KafkaRequests(kmsg.Produce.Int16()), kerr.NotEnoughReplicas.Code)
	s.env.Inject(as(rejection.Then(func(context.Context) error {
		s.client.Produce(s.env.Context(), kgo.StringRecord("event"), nil)
		return nil
	})))
}

func TestPassNeedsARecoveryThatWasSeen(t *testing.T) {
	t.Parallel()
	var all []subtest
	for name, tt := range map[string]struct {
		steps func(sender)
		// kind is empty for a pass.
		kind evidence.ReasonKind
		says string
	}{
		"the client stays silent": {func(s sender) {
			s.closeInCut()
			s.checkNothing()
		}, evidence.RecoveryNotSeen, `env.MaySkip("fault/recovery-seen")`},
		"it stays silent on slow links": {func(s sender) {
			s.env.Inject(s.kafka.Latency(time.Millisecond))
			s.env.Check("it sends", s.send)
			s.closeInCut()
			s.checkNothing()
		}, evidence.RecoveryNotSeen, "no exchange"},
		"its next burst comes later": {func(s sender) {
			s.cut()
			s.env.Go(func(ctx context.Context) {
				poll.Sleep(ctx, 12*time.Second)
				assert.NoError(t, s.send(ctx))
			})
			s.checkNothing()
		}, "", ""},
		"only a ping follows the fault": {func(s sender) {
			s.cut()
			s.env.Recovers("it is healthy", time.Minute, s.client.Ping)
		}, evidence.RecoveryNotSeen, "the links see none any more"},
		"the fault has spared its sends": {func(s sender) {
			lookups := testenv.KafkaRequests(kmsg.Metadata.Int16())
			s.env.Inject(s.kafka.Delay(lookups, time.Second).Then(s.send).Then(s.client.Ping).For(time.Second))
			s.env.Recovers("it is healthy", time.Minute, s.client.Ping)
		}, "", ""},
		"its sends keep failing without a claim": {func(s sender) {
			s.rejectSends(forGood)
			s.checkNothing()
		}, evidence.CheckSkipped, "the case claims no recovery"},
		"they fail as declared": {func(s sender) {
			s.env.MaySkip("requests/work-again")
			s.rejectSends(forGood)
			s.env.Within("it is healthy", time.Minute, s.client.Ping)
		}, "", ""},
		"they fail under a lasting fault": {func(s sender) {
			s.rejectSends(testenv.Fault.Lasting)
			s.checkNothing()
			s.env.Recovers("it is healthy", time.Minute, s.client.Ping)
		}, evidence.CheckSkipped, "give it a duration with For"},
		"the case ends in a second outage": {func(s sender) {
			s.cut()
			s.env.Recovers("it sends", time.Minute, s.send)
			s.rejectSends(func(f testenv.Fault) testenv.Fault { return f })
			s.checkNothing()
		}, "", ""},
		"a forgotten outage outlasts the next fault": {func(s sender) {
			s.rejectSends(func(f testenv.Fault) testenv.Fault { return f })
			s.env.Inject(s.kafka.ResetConnections())
			s.env.Recovers("it sends", 10*time.Second, s.send)
		}, evidence.BadScenario, "make it Lasting"},
	} {
		run := func(t testing.TB) { tt.steps(startSender(t)) }
		all = append(all, subtest{name, virtualClock, run, func(t *testing.T, got *testdouble.T) {
			assert.EqualValues(t, tt.kind, got.Attrs()["reason_kind"], got.Text())
			assert.Contains(t, got.Attrs()["reason"], tt.says)
			assert.Empty(t, got.Attrs()["warnings"])
		}})
	}
	runSubtests(t, all...)
}
