package testenv

import (
	"context"
	"crypto/rand"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/client/subject"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/scope"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/record"
)

// StartKafka starts Kafka for an ordinary test, and returns once it is ready. Such a test is not a case: its own
// assertions decide whether it passes, also in faultgate run -own and compare -own. [Broker.Inject] injects its faults.
// If it fails, its log shows the broker's errors and the clients' requests. Like a case, it fails immediately if it is built
// with another version of a client than its service ships.
//
// By default, the test gets a new broker, which is stopped when the test and its subtests have ended. With [Shared] or
// [Reused], the tests of a package that pass equal specs use one broker. A parallel test has to call t.Parallel first.
func StartKafka(t testing.TB, spec KafkaSpec, sharing ...Sharing) *Kafka {
	t.Helper()
	o := beginOrdinary(t, "kafka", sharing)
	k, err := o.holder.StartKafka(spec)
	o.holder.endIf(err)
	return k
}

// StartPulsar is like [StartKafka] for Pulsar.
func StartPulsar(t testing.TB, spec PulsarSpec, sharing ...Sharing) *Pulsar {
	t.Helper()
	o := beginOrdinary(t, "pulsar", sharing)
	p, err := o.holder.StartPulsar(spec)
	o.holder.endIf(err)
	return p
}

// StartRocketMQ is like [StartKafka] for RocketMQ.
func StartRocketMQ(t testing.TB, spec RocketMQSpec, sharing ...Sharing) *RocketMQ {
	t.Helper()
	o := beginOrdinary(t, "rocketmq", sharing)
	r, err := o.holder.StartRocketMQ(spec)
	o.holder.endIf(err)
	return r
}

// Sharing lets the ordinary tests of a package use one broker. That broker keeps the topics and groups of earlier tests,
// so name them with [UniqueName]. The zero value is a dedicated broker.
type Sharing int

// The values of Sharing. Tests with equal specs can use the same broker with either value.
const (
	// Shared is a broker that other tests use concurrently, as with [Case.Concurrent]. Each test has its own addresses, so
	// its faults of the network and of single requests hit no other test. Faults that would, such as a kill, are rejected.
	Shared Sharing = 1
	// Reused is a broker that one test uses at a time, as with [Case.Shares]. It allows every fault.
	Reused Sharing = 2
)

// UniqueName returns name with a suffix that no other test has, for the topics, groups and namespaces of a test that
// shares its broker. The suffix is a hyphen followed by lowercase letters and digits.
func UniqueName(name string) string {
	return name + "-" + strings.ToLower(rand.Text()[:8])
}

// ordinaryTest joins the holder of one broker with a test that is not a case. Unlike an [Env], it has no judge.
type ordinaryTest struct {
	t      testing.TB
	holder *holder
	record *record.Record
	// ending is why a call of the harness has ended the test, or nil.
	ending error

	// mu guards the faults, and the calls of the record and the leases that follow from them, because parallel subtests may
	// inject faults.
	mu     sync.Mutex
	faults lifecycle.Faults
	// toMeet has the faults that have to hit a client, by the test that has injected them.
	toMeet map[testing.TB][]*ordinaryInjection
}

// beginOrdinary prepares a holder for a test. It ends the test if no broker may start.
func beginOrdinary(t testing.TB, broker string, sharing []Sharing) *ordinaryTest {
	t.Helper()
	s := requireBrokers(t)
	c := new(subject.Case)
	if len(sharing) > 1 {
		t.Fatalf("a broker is either Shared or Reused, and the call has %d such arguments", len(sharing))
	}
	for _, how := range sharing {
		c.Concurrent = how == Shared
		c.Shares = how == Reused
	}
	o := &ordinaryTest{t: t, toMeet: map[testing.TB][]*ordinaryInjection{}}
	// The scope outlives the test's context, because the test's clean-up functions may still use the broker.
	life := scope.New(context.Background(), t.Helper, o.noteCleanup)
	limitByTimeout(t, life)
	helper := t.Helper
	if _, isFuzzTest := t.(*testing.F); isFuzzTest {
		helper = func() {} // The fuzz target may call the broker's methods.
	}
	o.holder = newHolder(lease.Options{
		Name: t.Name(), Case: c, Settings: &s, Scope: life, Progress: o.progress, Helper: helper, Tally: new(tally.Tally),
	}, o.end)
	o.holder.skip = t.Skipf
	o.holder.ordinary = o
	if !c.Concurrent { // Each call of one test for a Shared broker returns the same broker.
		o.holder.earlierClusters = countCluster(t)
	}
	o.record = record.New(t, c, &s, life, o.holder.leases)
	t.Cleanup(o.cleanup)
	o.holder.endIf(o.record.DisableCache())
	o.holder.endIf(checkVersions(life.Context(), t, &subject.Case{Broker: broker}, o.record))
	o.record.ReportBuiltOn(built.ImportedClients(broker))
	return o
}

// requireBrokers returns the settings, or ends the test if it cannot or must not start a broker.
func requireBrokers(t testing.TB) settings.Settings {
	t.Helper()
	s, err := settings.FromEnvironment()
	if err != nil {
		t.Fatalf("read the settings: %v", err)
	}
	if s.List {
		t.Skip("BROKERFAULT_LIST=1 only lists the cases, and this is an ordinary test")
	}
	if err := poll.RequireRealClock(); err != nil {
		t.Fatal(err)
	}
	switch err := supervisor.Supported(); {
	case err != nil && testing.Short():
		t.Skip(err)
	case err != nil:
		t.Fatalf("%v, or skip the tests that need a broker with go test -short", err)
	}
	return s
}

// clustersByTest counts the clusters of the ordinary tests that are running, by the test's name.
var clustersByTest = struct {
	sync.Mutex
	counts map[string]int
}{counts: map[string]int{}}

// countCluster counts a further cluster of a test, and returns how many the test had before.
func countCluster(t testing.TB) (earlier int) {
	clustersByTest.Lock()
	defer clustersByTest.Unlock()
	earlier = clustersByTest.counts[t.Name()]
	clustersByTest.counts[t.Name()]++
	t.Cleanup(func() {
		clustersByTest.Lock()
		defer clustersByTest.Unlock()
		delete(clustersByTest.counts, t.Name())
	})
	return earlier
}

// isInFuzzTarget reports whether the broker belongs to a fuzz test whose target is running. The methods of that test, such
// as Helper and Log, then panic.
func (o *ordinaryTest) isInFuzzTarget() (is bool) {
	if f, isFuzzTest := o.t.(*testing.F); isFuzzTest {
		defer func() { is = recover() != nil }()
		f.Skipped()
	}
	return false
}

func (o *ordinaryTest) end(reason error) {
	if o.isInFuzzTarget() {
		panic(reason) // The target's test is unknown here.
	}
	o.t.Helper()
	o.ending = reason
	kind, text := o.holder.leases.Diagnose(reason)
	o.record.ReportOrdinaryEnd(kind, text)
	o.t.Fatal(text)
}

func (o *ordinaryTest) progress(e lease.Event) {
	if o.isInFuzzTarget() {
		o.record.Timeline().Add(e.Kind, "%s", e.Text)
		return
	}
	o.t.Helper()
	o.record.Progress(e)
}

func (o *ordinaryTest) noteCleanup(step string, _ time.Duration, err error) {
	o.t.Helper()
	if err != nil {
		o.record.Say("cleanup", "%s: %v", step, err)
	}
}

// cleanup explains a failure, heals the remaining faults, and releases the broker.
func (o *ordinaryTest) cleanup() {
	o.t.Helper()
	life, leases := o.holder.Scope, o.holder.leases
	life.StopAlarm()
	if _, panics := panicking.Where(); panics {
		o.t.Fail()
	}
	result := verdict.Result{Verdict: evidence.Recovered}
	summary := evidence.Passed
	if o.t.Failed() {
		result.Verdict = evidence.NotRecovered // The broker may be the cause, so it is not Reused.
		summary = "failed"
	}
	const isExplained = false
	defer o.record.ReleaseLog(isExplained)
	if o.ending != nil {
		result.Reason = o.ending.Error()
	} else if o.t.Failed() {
		o.record.ShowBroker()
	}
	defer leases.Stop(result)
	leases.HealAll(&o.faults)
	life.End(errors.New("the test has ended"))
	o.record.Save(record.Outcome{Result: result, Summary: summary})
}
