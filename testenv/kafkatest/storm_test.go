package kafkatest_test

import (
	"context"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/claims"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/claims/claimstest"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

// The clients of the parallel tests can starve a loop in this process for longer than a fault is extended,
// so this test runs before them.
func TestLookupLoopIsAStorm(t *testing.T) {
	tier.Harness(t)
	type expectations = []claimstest.Expectation[kafkatest.Client]
	spins, storm := kafkatest.Client{Produce: produceWithLookupLoop}, []string{"retries/back-off"}
	t.Run("quick broker", func(t *testing.T) {
		kafkatest.Expect(t, franzGo, expectations{{Claim: "leaders-missing", Name: "spins", Client: spins, Fails: storm}})
	})
	t.Run("trial with requests in flight", func(t *testing.T) {
		if os.Getenv("BROKERFAULT_LIST") == "1" {
			t.Skip("faulty clients are not cases")
		}
		reported := testdouble.Subtest(t, "verdict", func(t *testdouble.T) {
			const trial = "start.producer-metadata.leader-not-available.lasting"
			known := map[string][]testenv.Combination{trial: {{Check: storm[0], Open: "on purpose"}}}
			kafkatest.Trial(t, kafkatest.Client{Client: franzGo, Name: "spins", Produce: produceWithLookupLoop, KnownBad: known}, trial)
		}).Attrs()
		require.Contains(t, reported["failed_checks"], storm[0])
	})
	t.Run("slow broker", func(t *testing.T) {
		suite := claims.Suite[kafkatest.Client]{Broker: "kafka", Claims: []claims.Claim{{Name: "slow-lookups", Text: "lookups back off"}}, Run: withSlowLookups}
		prepare := func(c kafkatest.Client) (claims.Subject, kafkatest.Client) {
			return claims.Subject{Client: franzGo}, c
		}
		claimstest.Expect(t, suite, prepare, expectations{{Claim: "slow-lookups", Name: "spins", Client: spins, Fails: storm}})
	})
}

// withSlowLookups rejects Metadata requests, and pauses the broker after every few Metadata requests.
func withSlowLookups(t testing.TB, env *testenv.Env, _ claims.Claim, c kafkatest.Client) {
	t.Helper()
	k, metadata := env.StartKafka(testenv.KafkaSpec{}), kmsg.Metadata.Int16()
	var pausing sync.WaitGroup
	defer pausing.Wait()
	slow, end := context.WithCancel(env.Context())
	defer end()
	stutter := func() {
		for slow.Err() == nil {
			pause := k.Pause()
			if err := pause.Apply(env.Context()); err != nil {
				t.Error(err)
			}
			time.Sleep(200 * time.Millisecond)
			if err := pause.Heal(env.Context()); err != nil {
				t.Error(err)
			}
			for enough := k.Requests(metadata) + 5; slow.Err() == nil && k.Requests(metadata) < enough; {
				time.Sleep(100 * time.Microsecond)
			}
		}
	}
	f := k.Fail(testenv.KafkaRequests(metadata), kerr.LeaderNotAvailable.Code)
	heal := f.Heal
	f.Heal = func(ctx context.Context) error {
		end()
		pausing.Wait()
		return heal(ctx)
	}
	kafkatest.WithstandUnaware(t, env, k, c, 4*time.Second, f.Then(func(context.Context) error { pausing.Go(stutter); return nil }))
}

// produceWithLookupLoop repeats a lookup without a pause while a partition has no leader.
func produceWithLookupLoop(at kafkatest.Cluster) (kafkatest.Send, func(), error) {
	c, err := kgo.NewClient(options(at)...)
	var lookup sync.Mutex
	return func(ctx context.Context, topic string, values ...string) error {
		lookup.Lock()
		for leaderless := true; leaderless && ctx.Err() == nil; {
			r, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}}).RequestWith(ctx, c)
			leaderless = err != nil || len(r.Topics[0].Partitions) == 0 || r.Topics[0].Partitions[0].Leader < 0
		}
		lookup.Unlock()
		return sendWith(c)(ctx, topic, values...)
	}, c.Close, err
}
