package testenv

import (
	"context"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

// startOrdinary is StartKafka for a cluster of one echo server.
func (r *echoRuntime) startOrdinary(t testing.TB, sharing ...Sharing) *Broker {
	return r.startFor(beginOrdinary(t, "kafka", sharing).holder, "ordinary")
}

func TestOrdinaryTestPassesWithoutAFaultAWaitOrAClient(t *testing.T) {
	t.Parallel()
	for name, run := range map[string]func(testing.TB, *Broker){
		"no fault":    func(testing.TB, *Broker) {},
		"killed":      func(t testing.TB, b *Broker) { b.Inject(t, b.Kill())() },
		"left killed": func(t testing.TB, b *Broker) { b.Inject(t, b.Kill()) },
		"one-shot":    func(t testing.TB, b *Broker) { b.Inject(t, Fault{Apply: succeeds, Bites: succeeds}) },
	} {
		t.Run(name, func(t *testing.T) {
			d, _ := scenario(t, func(tb testing.TB) { run(tb, newEchoRuntime(t).startOrdinary(tb)) })
			assert.False(t, d.Failed() || d.Skipped(), d.Text())
			assert.NotContains(t, d.Attrs(), "case")
			assert.NotContains(t, d.Attrs(), "verdict")
			assert.Contains(t, d.Attrs(), "runtime")
			assert.Contains(t, d.Attrs()["built_on"], "franz-go")
			assert.NotContains(t, d.Text(), "broker log")
		})
	}
}

// echoAt returns a function that makes a round trip as a client, on a new connection.
func echoAt(b *Broker) func() error {
	return func() error { return roundTrip(b.nodes.Links()["kafka-1/client"])(context.Background()) }
}

func TestOrdinaryFaultLastsUntilItIsHealed(t *testing.T) {
	t.Parallel()
	b := newEchoRuntime(t).startOrdinary(t)
	echo := echoAt(b)
	for _, f := range []Fault{b.Cut(), b.Kill()} {
		heal := b.Inject(t, f)
		require.Error(t, echo(), f.Name)
		heal()
		heal()
		require.NoError(t, echo(), f.Name)
	}
	b.Inject(t, b.Cut().For(time.Millisecond))
	require.NoError(t, echo())
}

func TestOrdinaryFaultOfTheNetworkHasToHitAClient(t *testing.T) {
	t.Parallel()
	for name, fault := range linkFaults {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, _ := scenario(t, func(tb testing.TB) {
				b := newEchoRuntime(t).startOrdinary(tb)
				b.Inject(tb, fault(b).For(2*timeToDial))
				assert.NoError(t, echoAt(b)())
			})
			assert.True(t, d.Failed(), d.Text())
			assert.Contains(t, d.Text(), "has hit no client")
			assert.Contains(t, d.Text(), "a fault with For is over when Inject returns")
		})
	}
}

func TestOrdinaryTestCountsOnlyTheHitsOfEachFault(t *testing.T) {
	t.Parallel()
	hits := func(tb testing.TB, b *Broker, f Fault) {
		defer b.Inject(tb, f)()
		assert.Error(t, echoAt(b)())
	}
	for name, row := range map[string]struct {
		run    func(testing.TB, *Broker)
		misses string
	}{
		"no client":             {func(tb testing.TB, b *Broker) { b.Inject(tb, b.Cut())() }, "are cut"},
		"no client, no healing": {func(tb testing.TB, b *Broker) { b.Inject(tb, b.Cut()) }, "are cut"},
		"a dial fails":          {func(tb testing.TB, b *Broker) { hits(tb, b, b.Cut()) }, ""},
		"connections are lost": {func(tb testing.TB, b *Broker) {
			for _, f := range []Fault{b.ResetConnections(), b.CloseConnections(), b.Cut().For(time.Millisecond), b.Cut()} {
				connected(t, b, "kafka-1")
				b.Inject(tb, f)
			}
		}, ""},
		"a dial waits for the healing": {func(tb testing.TB, b *Broker) {
			time.AfterFunc(5*timeToDial, b.Inject(tb, b.Unreachable()))
			assert.NoError(t, echoAt(b)())
		}, ""},
		"an open connection is spared": {func(tb testing.TB, b *Broker) {
			conn := connected(t, b, "kafka-1")
			b.Inject(tb, b.RefuseConnections())
			assert.NoError(t, echoes(conn))
		}, "are refused"},
		"a silent connection is not used": {func(tb testing.TB, b *Broker) {
			connected(t, b, "kafka-1")
			b.Inject(tb, b.SilenceConnections())
		}, "go silent"},
		"only the next fault hits": {func(tb testing.TB, b *Broker) {
			b.Inject(tb, b.RefuseConnections())()
			hits(tb, b, b.Cut())
		}, "are refused"},
		"one of two repeats hits": {func(tb testing.TB, b *Broker) {
			b.Inject(tb, b.Cut())()
			hits(tb, b, b.Cut())
		}, ""},
		"only the fault of a subtest hits": {func(tb testing.TB, b *Broker) {
			row, _ := scenario(tb, func(row testing.TB) { hits(row, b, b.Cut()) })
			assert.False(t, row.Failed(), row.Text())
			b.Inject(tb, b.Cut())()
		}, "are cut"},
		"only the fault of a later subtest hits": {func(tb testing.TB, b *Broker) {
			b.Inject(tb, b.Cut())()
			scenario(tb, func(row testing.TB) { hits(row, b, b.Cut()) })
		}, "are cut"},
		"the test is skipped": {func(tb testing.TB, b *Broker) {
			b.Inject(tb, b.Cut())
			tb.SkipNow()
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, _ := scenario(t, func(tb testing.TB) { row.run(tb, newEchoRuntime(t).startOrdinary(tb)) })
			assert.Equal(t, row.misses != "", d.Failed(), d.Text())
			if row.misses != "" {
				assert.Contains(t, d.Text(), row.misses+`" has hit no client`)
			}
		})
	}
}

func TestOrdinaryFaultNeedsItsProof(t *testing.T) {
	t.Parallel()
	var isHit atomic.Bool
	hit := func(context.Context) error {
		isHit.Store(true)
		return nil
	}
	immediate := Fault{Name: "it", Apply: succeeds, Heal: succeeds, BitesWithin: 200 * time.Millisecond}
	immediate.Bites = func(context.Context) error {
		if !isHit.Load() {
			return errors.New("nothing was hit")
		}
		return nil
	}
	ofRequest := immediate
	ofRequest.needsRequest = true
	for name, row := range map[string]struct {
		fault                  Fault
		sends, heals           bool
		injectReturns, isWrong bool
	}{
		"no effect":                  {fault: immediate, isWrong: true},
		"request after Inject":       {fault: ofRequest, sends: true, heals: true, injectReturns: true},
		"request in Then":            {fault: ofRequest.Then(hit), injectReturns: true},
		"no request in Then":         {fault: ofRequest.Then(succeeds), isWrong: true},
		"no request for a duration":  {fault: ofRequest.For(time.Millisecond), isWrong: true},
		"no request before the heal": {fault: ofRequest, heals: true, injectReturns: true, isWrong: true},
		"no request before the end":  {fault: ofRequest, injectReturns: true, isWrong: true},
	} {
		isHit.Store(false)
		hasReturned := false
		d, _ := scenario(t, func(tb testing.TB) {
			heal := newEchoRuntime(t).startOrdinary(tb).Inject(tb, row.fault)
			hasReturned = true
			if row.sends {
				isHit.Store(true)
			}
			if row.heals {
				heal()
			}
		})
		assert.Equal(t, row.injectReturns, hasReturned, name)
		assert.Equal(t, row.isWrong, d.Failed(), "%s: %s", name, d.Text())
		if row.isWrong {
			assert.Contains(t, d.Text(), `the fault "it" was not seen to take effect`, name)
		}
	}
}

func TestFailedRowOfAnOrdinaryTestLeavesAWorkingBroker(t *testing.T) {
	t.Parallel()
	parent, _ := scenario(t, func(tb testing.TB) {
		b := newEchoRuntime(t).startOrdinary(tb)
		unproven := b.Cut()
		unproven.Bites = func(context.Context) error { return Permanent(errors.New("no effect")) }
		for _, f := range []Fault{b.Kill(), b.Cut(), unproven} {
			row, _ := scenario(tb, func(row testing.TB) {
				b.Inject(row, f)
				row.FailNow()
			})
			assert.True(t, row.Failed())
			assert.NoError(t, linkHandshake(t.Context(), b, "kafka-1"), f.Name)
		}
	})
	assert.False(t, parent.Failed(), parent.Text())
}

func TestOrdinaryTestsShareABrokerOnlyIfTheySaySo(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		first, second []Sharing
		fails         bool
		clusters      int
	}{
		"default":             {clusters: 2},
		"default after other": {first: []Sharing{Shared}, clusters: 2},
		"Shared":              {first: []Sharing{Shared}, second: []Sharing{Shared}, clusters: 1},
		"Reused":              {first: []Sharing{Reused}, second: []Sharing{Reused}, clusters: 1},
		"both":                {first: []Sharing{Shared}, second: []Sharing{Reused}, clusters: 1},
		"Shared, failed":      {first: []Sharing{Shared}, second: []Sharing{Shared}, fails: true, clusters: 1},
		"Reused, failed":      {first: []Sharing{Reused}, second: []Sharing{Reused}, fails: true, clusters: 2},
	} {
		r := newEchoRuntime(t)
		scenario(t, func(tb testing.TB) {
			r.startOrdinary(tb, row.first...)
			if row.fails {
				tb.Fail()
			}
		})
		scenario(t, func(tb testing.TB) { r.startOrdinary(tb, row.second...) })
		assert.EqualValues(t, row.clusters, r.placed.Load(), name)
	}
}

func TestFaultOfASharedBrokerHitsNoOtherOrdinaryTest(t *testing.T) {
	t.Parallel()
	r := newEchoRuntime(t)
	other := r.startOrdinary(t, Shared)
	d, _ := scenario(t, func(tb testing.TB) {
		b := r.startOrdinary(tb, Shared)
		b.Inject(tb, b.Cut())
		require.NoError(t, linkHandshake(t.Context(), other, "kafka-1"))
		b.Inject(tb, b.Kill())
	})
	assert.Contains(t, d.Text(), "testenv.Reused")
	require.NoError(t, linkHandshake(t.Context(), other, "kafka-1"))
	assert.EqualValues(t, 1, r.placed.Load())
}

func TestBrokerOfACaseRejectsAnOrdinaryInjection(t *testing.T) {
	t.Parallel()
	d, _ := scenario(t, func(tb testing.TB) { echoBroker(t, New(tb, Case{}), "a").Inject(tb, harmless) })
	assert.Contains(t, d.Attrs()["reason"], "call Env.Inject")
}

func TestListingSkipsOrdinaryTests(t *testing.T) {
	t.Setenv("BROKERFAULT_LIST", "1")
	t.Setenv("BROKERFAULT_REQUIRE", "1")
	for _, start := range []func(testing.TB){
		func(t testing.TB) { StartKafka(t, KafkaSpec{}) },
		func(t testing.TB) { StartPulsar(t, PulsarSpec{}, Shared) },
		func(t testing.TB) { StartRocketMQ(t, RocketMQSpec{}, Reused) },
	} {
		d, _ := scenario(t, start)
		assert.True(t, d.Skipped() && !d.Failed(), d.Text())
		assert.Empty(t, d.Attrs())
	}
}

// The test runs itself in the directory of a tests module, from which the harness then reads the versions.
func TestOrdinaryTestNeedsTheClientThatItsServiceShips(t *testing.T) {
	if broker := os.Getenv("ORDINARY_TEST_BROKER"); broker != "" {
		beginOrdinary(t, broker, nil)
		return
	}
	t.Parallel()
	const franz = "github.com/twmb/franz-go"
	requirements, err := os.ReadFile("../go.mod")
	require.NoError(t, err)
	sums, err := os.ReadFile("../go.sum")
	require.NoError(t, err)
	goMod := func(module string) string { return strings.ReplaceAll(string(requirements), pins.Harness, module) }
	current := goMod("example.com/orders")
	bumped := regexp.MustCompile(franz+` v\S+`).ReplaceAllString(current, franz+" v1.999.0")
	self, err := os.Executable()
	require.NoError(t, err)
	for name, tt := range map[string]struct {
		service, imports, broker string
		fails                    bool
	}{
		"the same version":             {current, franz + "/pkg/kgo", "kafka", false},
		"the service was bumped":       {bumped, franz + "/pkg/kgo", "kafka", true},
		"the test imports no client":   {bumped, "os", "kafka", false},
		"the client of another broker": {bumped, franz + "/pkg/kgo", "pulsar", false},
	} {
		service := t.TempDir()
		require.NoError(t, os.CopyFS(service, fstest.MapFS{
			"go.mod":                {Data: []byte(tt.service)},
			"brokertests/go.mod":    {Data: []byte(goMod("example.com/orders/brokertests"))},
			"brokertests/go.sum":    {Data: sums},
			"brokertests/a_test.go": {Data: []byte("package brokertests_test; import _ `" + tt.imports + "`")},
		}))
		cmd := exec.CommandContext(t.Context(), self, "-test.run=^"+t.Name()+"$")
		cmd.Dir = filepath.Join(service, "brokertests")
		cmd.Env = append(os.Environ(), "ORDINARY_TEST_BROKER="+tt.broker, "GOWORK=off", "GOPROXY=off")
		out, err := cmd.CombinedOutput()
		if tt.fails {
			require.Error(t, err, name)
			assert.Contains(t, string(out), "and v1.999.0 in the service", name)
			assert.Contains(t, string(out), "faultgate pin", name)
		} else {
			require.NoError(t, err, "%s: %s", name, out)
			assert.NotContains(t, string(out), "warning", name)
		}
	}
}

func TestFailedOrdinaryTestQuotesTheBrokersErrors(t *testing.T) {
	t.Parallel()
	log := filepath.Join(t.TempDir(), "log")
	const records = "2026-01-01 00:00:00 INFO all is well\n2026-01-01 00:00:01 ERROR append\njava.io.IOException: no space\n"
	require.NoError(t, os.WriteFile(log, []byte(records), 0o600))
	for name, end := range map[string]func(testing.TB){"assertion": testing.TB.FailNow, "panic": func(testing.TB) { panic("a bug") }} {
		d, _ := scenario(t, func(tb testing.TB) {
			adopt(beginOrdinary(tb, "kafka", nil).holder, "kafka", lease.Plan{}, &fakeNode{log: log})
			end(tb)
		})
		assert.Contains(t, d.Text(), "IOException: no space", name)
		assert.NotContains(t, d.Text(), "all is well", name)
	}
}

func TestOrdinaryTestOfKafkaShowsWhyItsSendFailed(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	spec := KafkaSpec{Config: map[string]string{"log.cleanup.policy": "compact"}}
	d, _ := scenario(t, func(tb testing.TB) {
		kafka := StartKafka(tb, spec)
		require.NoError(tb, kafka.CreateTopic(tb.Context(), "orders", 1))
		client, err := kgo.NewClient(kgo.SeedBrokers(kafka.Addresses()...), kgo.DefaultProduceTopic("orders"))
		require.NoError(tb, err)
		defer client.Close()
		kafka.Inject(tb, kafka.Kill())()
		require.NoError(tb, client.ProduceSync(tb.Context(), kgo.KeyStringRecord("key", "order")).FirstErr())
		require.NoError(tb, client.ProduceSync(tb.Context(), kgo.StringRecord("a compacted topic needs a key")).FirstErr())
	})
	require.True(t, d.Failed(), d.Text())
	assert.Contains(t, d.Text(), "is killed: healed")
	assert.Regexp(t, `broker log: .*InvalidRecordException`, d.Text())
	assert.Regexp(t, `(?s)traffic: .*Produce.*INVALID_RECORD`, d.Text())
}

func TestOrdinaryTestsOfPulsarAndRocketMQInjectFaults(t *testing.T) {
	fullProfile(t)
	t.Parallel()
	hitDial := func(t *testing.T, b *Broker) {
		defer b.Inject(t, b.Cut())()
		for _, l := range b.nodes.Links() {
			require.Error(t, roundTrip(l)(t.Context()))
		}
	}
	t.Run("pulsar", func(t *testing.T) {
		pulsar := StartPulsar(t, PulsarSpec{}, Shared)
		hitDial(t, pulsar.Broker)
		require.NoError(t, pulsar.Admin(t.Context(), http.MethodGet, "/admin/v2/clusters", nil, nil))
		require.NoError(t, responds(pulsar.Broker)(t.Context()))
	})
	t.Run("rocketmq", func(t *testing.T) {
		rocketmq := StartRocketMQ(t, RocketMQSpec{}, Shared)
		hitDial(t, rocketmq.Broker)
		require.NoError(t, rocketmq.CreateTopic(t.Context(), RocketMQTopic{Name: UniqueName("orders")}))
		require.NoError(t, responds(rocketmq.Broker)(t.Context()))
	})
}
