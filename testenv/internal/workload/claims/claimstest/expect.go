// Package claimstest tests the claims of the conformance suites: each has to blame clients that are wrong,
// and only those.
package claimstest

import (
	"cmp"
	"encoding/json"
	"os"
	"runtime"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/claims"
)

// Expectation is a client with the checks that it must fail in a claim. Without any, it must pass.
type Expectation[T any] struct {
	Name, Claim  string
	Client       T
	Fails, Warns []string
	// AtFault is the side of the failures. Empty means the client.
	AtFault evidence.Blame
	// Known are further entries of KnownBad, whose failures must not hide the others.
	Known []testenv.Combination
	// Says is text that the verdict's reason must contain.
	Says string
	// Rejected, if set, expects the claim to end before any fault, with these texts in its reason.
	Rejected []string
	// Full limits the expectation to the profile "full".
	Full bool
	// Containers allows the verdict "not run", for a claim that needs brokers in containers.
	Containers bool
}

func full() bool { return os.Getenv("BROKERFAULT_PROFILE") == "full" }

// onSharedBroker limits the clients that a process tests at a time for concurrent claims. A hundred of them
// delay the broker by tens of seconds, which is a fault that no expectation is about.
var onSharedBroker = make(chan struct{}, 6*runtime.NumCPU())

// Expect tests the clients concurrently, so that they share a broker.
func Expect[T any](t *testing.T, suite claims.Suite[T], prepare func(T) (claims.Subject, T), all []Expectation[T]) {
	t.Helper()
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("faulty clients are not cases")
	}
	t.Parallel()
	var running sync.WaitGroup
	defer running.Wait()
	for _, e := range all {
		if e.Full && !full() {
			continue
		}
		subject, client := prepare(e.Client)
		subject.Name = e.Name
		subject.KnownBad = map[string][]testenv.Combination{e.Claim: slices.Clone(e.Known)}
		for _, id := range e.Fails { // a claim continues after listed failures
			subject.KnownBad[e.Claim] = append(subject.KnownBad[e.Claim], testenv.Combination{Check: id, Open: "on purpose"})
		}
		running.Go(func() {
			if slices.ContainsFunc(suite.Claims, func(c claims.Claim) bool { return c.Name == e.Claim && c.Concurrent }) {
				onSharedBroker <- struct{}{}
				defer func() { <-onSharedBroker }()
			}
			t.Run(e.Claim+","+e.Name, func(t *testing.T) {
				d := testdouble.Subtest(t, "verdict", func(d *testdouble.T) {
					d.ShowsAttrs = true
					d.SkipsOnFatal = true // The expectation judges the verdict.
					if !full() {
						d.Shortened = slices.Concat(e.Fails, e.Warns)
					}
					suite.TestClaim(d, subject, e.Claim, client)
				})
				e.compare(t, d.Attrs())
			})
		})
	}
}

func (e Expectation[T]) compare(t *testing.T, reported map[string]string) {
	t.Helper()
	if e.Containers && reported["verdict"] == string(evidence.NotRun) {
		t.Skip(reported["reason"])
	}
	ids := func(attribute string) (ids []string) {
		var checks []evidence.FailedCheck
		require.NoError(t, json.Unmarshal([]byte(cmp.Or(reported[attribute], "[]")), &checks))
		for _, c := range checks {
			ids = append(ids, c.Check)
		}
		return ids
	}
	require.Subset(t, ids("failed_checks"), e.Fails, reported["reason"])
	require.Subset(t, ids("warnings"), e.Warns, reported["reason"])
	for _, part := range append([]string{e.Says}, e.Rejected...) {
		require.Contains(t, reported["reason"], part)
	}
	if len(e.Rejected) > 0 {
		require.Equal(t, "environment", reported["verdict"])
	} else if len(e.Fails) == 0 {
		require.Equal(t, "recovered", reported["verdict"], reported["reason"])
	} else {
		require.Equal(t, string(cmp.Or(e.AtFault, evidence.Client)), reported["at_fault"], reported["reason"])
	}
}
