// Package claimstest tests the claims of the conformance suites: each has to blame clients that are wrong,
// and only those.
package claimstest

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims"
)

// Control is what is known of a client beforehand.
type Control struct {
	// Claim is the name of the claim that the client is tested for.
	Claim string
	// Fails is the wait that finds what is wrong with the client. Empty is a client that is right,
	// however odd it is.
	Fails string
	// Says is a part of the reason that is given.
	Says string
	// Known are open failures that come before Fails and must not hide it.
	Known []testenv.Combination
}

// Test tests a client for one claim, beside other such tests.
func Test[T any](t *testing.T, suite claims.Suite[T], client claims.Subject, with T, control Control) {
	t.Helper()
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("a control is no case")
	}
	t.Parallel()
	reported := map[string]string{}
	// The expected failure skips its test, hence a subtest.
	t.Run("verdict", func(t *testing.T) {
		client.KnownBad = map[string][]testenv.Combination{control.Claim: control.Known}
		suite.TestClaim(&attributes{t, reported}, client, control.Claim, with)
	})
	if control.Fails == "" {
		require.Equal(t, "recovered", reported["verdict"], reported["reason"])
		return
	}
	require.Equal(t, "not recovered", reported["verdict"])
	require.Equal(t, control.Fails, reported["failed_wait"], reported["reason"])
	require.Equal(t, "client", reported["at_fault"])
	require.Contains(t, reported["reason"], control.Says)
}

// attributes keeps what a test reports.
type attributes struct {
	testing.TB
	reported map[string]string
}

func (a *attributes) Attr(key, value string) {
	a.reported[key] = value
	a.TB.Attr(key, value)
}

// Fatal skips the test: the control judges its verdict.
func (a *attributes) Fatal(args ...any) { a.Skip(args...) }

func (a *attributes) Fatalf(format string, args ...any) { a.Skipf(format, args...) }
