// Package claims runs the claims of the conformance suites kafkatest, pulsartest and
// rocketmqtest: each is a subtest, and a case of its own.
package claims

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/sweep"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/platform"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Subject is the client under test.
type Subject struct {
	// Client names the library whose version is recorded with the verdicts.
	Client testenv.Client
	// Name is the last element of the case names. It defaults to the library's name.
	Name string
	// Empty says that the client has no functions, so that no claim could run.
	Empty bool
	// Claims names the claims to test. Empty means all.
	Claims []string
	// KnownBad and KnownGood have the combinations of a [testenv.Case], by the claim's name.
	KnownBad, KnownGood map[string][]testenv.Combination
}

// Claim is a property that a client must have.
type Claim struct {
	// Name is short, and the name of the subtest: "leader-killed".
	Name string
	// Text states the claim in one sentence.
	Text string
	// Issue is the address of a public report, or empty.
	Issue string
	// Concurrent says that the claim's faults affect only its own topics, groups and connections, so other claims can
	// share the broker.
	Concurrent bool
	// Cohort is a name shared by claims that inject the same kills and restarts in the same order. Tests that wait for
	// a cluster at the same time then share it and its faults. A pause does not qualify, because a slow test would
	// prolong it for the others. Empty means no shared faults.
	Cohort string
	// Heavy says that the claim loads a shared broker, or leaves a dedicated one unfit for reuse. It starts after the
	// lighter claims with the same value of Concurrent.
	Heavy bool
	// Long says that the claim mostly waits. It starts immediately, and no claim waits for it.
	Long bool
	// Last says that the claim measures the whole process. It starts when all others have ended.
	Last bool
	// KnownBad has the subject's entries for the claim. It is set for [Suite.Run].
	KnownBad []testenv.Combination
}

// FeaturePrefix begins the names of the claims that inject no fault.
const FeaturePrefix = "feature-"

// IsFeature reports whether the claim injects no fault.
func (c Claim) IsFeature() bool { return strings.HasPrefix(c.Name, FeaturePrefix) }

// Suite has all claims about the clients of one kind of broker. T is the argument that a claim's test gets besides its
// Env.
type Suite[T any] struct {
	// Broker is "kafka", "pulsar" or "rocketmq".
	Broker string
	Claims []Claim
	// InTurn says that a process cannot run two tests of the client at the same time.
	InTurn bool
	// Run tests one claim.
	Run func(t testing.TB, env *testenv.Env, c Claim, with T)
}

// help links to the settings with which each client passes the claims, and to its remaining failures.
const help = "https://github.com/brokerfault/brokerfault/blob/main/docs/conformance.md#client-settings"

// NewEnv begins the case of a claim, a trial or an episode. All of them share their brokers.
func NewEnv(t testing.TB, c testenv.Case) *testenv.Env {
	t.Helper()
	c.Shares = true
	c.Help = help
	cases.begun.Add(1)
	t.Cleanup(func() { cases.ended.Add(1) })
	return testenv.New(hooks.Suite{TB: t}, c)
}

// Test runs every claim with a client, concurrently as far as the scheduler has brokers for them and
// go test's -parallel allows. With InTurn, they run one at a time.
func (s Suite[T]) Test(t *testing.T, subject Subject, with T) {
	t.Helper()
	name, err := s.check(subject)
	if err != nil {
		t.Fatal(err)
	}
	pkg := built.TestPackageName()
	var wanted []Claim
	for _, c := range s.Claims {
		if len(subject.Claims) == 0 || slices.Contains(subject.Claims, c.Name) {
			c.Concurrent = c.Concurrent && !s.InTurn
			wanted = append(wanted, c)
		}
	}
	limit := cmp.Or(settings.Parallel(), len(s.Claims))
	if s.InTurn {
		limit = 1
	}
	if min(limit, len(wanted)) > 1 {
		defer awaitTurn(t)()
	}
	eachOf(wanted, limit, func(c Claim) {
		t.Run(c.Name, func(t *testing.T) { s.test(t, path.Join(pkg, c.Name, name), c, subject, with) })
	})
}

// eachOf calls test for at most limit claims at a time. Long claims start immediately. Concurrent and dedicated claims
// run side by side, and in each of these two groups the heavy claims follow the light ones. Claims with Last run at the
// end.
func eachOf(claims []Claim, limit int, test func(Claim)) {
	slots := make(chan struct{}, limit)
	wave := func(includes func(Claim) bool) {
		var running sync.WaitGroup
		defer running.Wait()
		for _, c := range claims {
			if includes(c) {
				slots <- struct{}{}
				running.Go(func() {
					defer func() { <-slots }()
					test(c)
				})
			}
		}
	}
	var running sync.WaitGroup
	running.Go(func() { wave(func(c Claim) bool { return c.Long }) })
	for _, concurrent := range []bool{true, false} {
		running.Go(func() {
			for _, heavy := range []bool{false, true} {
				wave(func(c Claim) bool {
					isOrdinary := !c.Long && !c.Last
					return isOrdinary && c.Concurrent == concurrent && c.Heavy == heavy
				})
			}
		})
	}
	running.Wait()
	wave(func(c Claim) bool { return c.Last })
}

// TestClaim tests a client for one claim, in the test that calls it.
func (s Suite[T]) TestClaim(t testing.TB, subject Subject, claim string, with T) {
	t.Helper()
	subject.Claims = []string{claim}
	name, err := s.check(subject)
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(s.Claims, func(c Claim) bool { return c.Name == claim })
	s.test(t, path.Join(built.TestPackageName(), claim, name), s.Claims[i], subject, with)
}

func (s Suite[T]) test(t testing.TB, name string, c Claim, subject Subject, with T) {
	t.Helper()
	t.Attr("claim_id", c.Name)
	t.Attr("subject", path.Base(name))
	if s.InTurn {
		c.Cohort = ""
	}
	env := NewEnv(t, testenv.Case{
		Name:       name,
		Claim:      c.Text,
		Issue:      c.Issue,
		Broker:     s.Broker,
		Client:     subject.Client,
		Concurrent: c.Concurrent,
		Cohort:     c.Cohort,
		NoFault:    c.IsFeature(),
		KnownBad:   subject.KnownBad[c.Name],
		KnownGood:  subject.KnownGood[c.Name],
	})
	c.KnownBad = subject.KnownBad[c.Name]
	s.Run(t, env, c, with)
}

var plainName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)

// CheckedName returns the name that ends the subject's case names, or an error if the subject is invalid.
func (subject Subject) CheckedName() (string, error) {
	name := subject.Name
	if name == "" {
		name = evidence.LibraryName(subject.Client.Module)
	}
	if !plainName.MatchString(name) {
		return "", fmt.Errorf(
			"the client's name %q is invalid: set Client.Name to letters, digits, dots and dashes, such as \"orders-bus\"", name)
	}
	if subject.Empty {
		return "", fmt.Errorf("the client %q has no functions, so nothing would be tested: set Client.Produce or Client.Consume", name)
	}
	return name, nil
}

// check validates the subject and returns its name. A misspelled claim is an error, because it would go untested or
// leave a known bug unlisted.
func (s Suite[T]) check(subject Subject) (string, error) {
	name, err := subject.CheckedName()
	if err != nil {
		return "", err
	}
	all := make([]string, len(s.Claims))
	for i, c := range s.Claims {
		all[i] = c.Name
	}
	for _, claim := range subject.Claims {
		if !slices.Contains(all, claim) {
			return "", fmt.Errorf("%s is to be tested for the claim %q, which does not exist: the claims are %s",
				name, claim, strings.Join(all, ", "))
		}
	}
	for _, listed := range []map[string][]testenv.Combination{subject.KnownBad, subject.KnownGood} {
		for _, claim := range slices.Sorted(maps.Keys(listed)) {
			if !slices.Contains(all, claim) && !sweep.IsKey(claim) {
				return "", fmt.Errorf("KnownBad or KnownGood of %s lists the claim %q, which does not exist: the claims are %s",
					name, claim, strings.Join(all, ", "))
			}
		}
	}
	return name, nil
}

// cases counts the claims, trials and episodes of the process.
var cases struct{ begun, ended atomic.Int64 }

// Alone returns a function that reports whether the calling claim has been the only one in the process since Alone was
// called.
func Alone() func() bool {
	ended := cases.ended.Load()
	return func() bool { return cases.begun.Load() == ended+1 }
}

// turnPatience limits the wait for another suite. It is about as long as a suite keeps two CPUs busy. A suite that runs
// for longer is mostly idle by then, so the next one can start.
const turnPatience = 4 * time.Minute

var processTurn scheduler.SharedTurn

// awaitTurn waits for the suites in other packages of the same go test, and returns the function that ends the turn. A
// suite saturates two CPUs, and uses CPU time even while its brokers and clients wait, so two suites on the same CPUs
// take longer than one after the other.
func awaitTurn(t *testing.T) (leave func()) {
	t.Helper()
	// Errors are ignored here, because each claim reports an invalid setting or a system without a supervisor.
	s, err := settings.FromEnvironment()
	if err != nil || s.List {
		return func() {}
	}
	if testing.Short() || supervisor.Supported() != nil {
		return func() {}
	}
	session, err := supervisor.Current()
	if err != nil {
		return func() {}
	}
	turnstile := scheduler.Turnstile{
		Dir:    session.TurnsDir(),
		Places: max(1, platform.CPUs()/2),
		Run:    "suites" + strconv.Itoa(os.Getppid()),
	}
	return processTurn.Join(t.Context(), turnstile, turnPatience, t.Name(), func(other scheduler.Turn) {
		t.Logf("waits for the suite of another package (%s, running for %v)", other.Who, time.Since(other.Since).Round(time.Second))
	})
}
