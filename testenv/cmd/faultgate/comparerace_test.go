package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
)

// racesAtOne is a feature that has a data race with v1.1.0, and a trait that differs in each version.
const racesAtOne = `package cases

import (
	"os"
	"sync"
	"testing"

	"example.com/client"
)

var next int

func balance() {
	if client.Version == "v1.1.0" {
		next++
	}
}

func TestCase(t *testing.T) {
	t.Attr("case", "cases/feature-concurrent-callers/client")
	t.Attr("claim_id", "feature-concurrent-callers")
	t.Attr("client", "example.com/client")
	t.Attr("client_version", client.Version)
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("only lists")
	}
	var callers sync.WaitGroup
	callers.Go(balance)
	callers.Go(balance)
	callers.Wait()
	t.Attr("trait", "{\"name\":\"client ID\",\"value\":\""+client.Version+"\"}")
	t.Attr("verdict", "recovered")
}
`

func TestRaceThatOnlyTheHeadHasBlocksIfThereIsACCompiler(t *testing.T) {
	tier.Harness(t)
	cases(t)
	writeFiles(t, map[string]string{"x_test.go": racesAtOne})
	upgrade := []string{"compare", "-within", "1h", "-base", "go.mod", "-head", "old.mod"}
	t.Setenv("GORACE", "halt_on_error=1 log_path="+t.TempDir()+"/race")
	if new(suite.Suite).CanRace(t.Context()) {
		out, _ := says(t, results.ExitFailed, upgrade...)
		require.Regexp(t, `(?s)regressed: data race: .*pulsarcases.balance \(x_test.go:15\) and .*balance \(x_test.go:15\)`, out)
	}
	t.Setenv("CC", "no-such-compiler")
	out, words := says(t, results.ExitOK, upgrade...)
	require.Contains(t, words, "the race detector did not run: it needs a C compiler")
	require.Contains(t, out, "what changes for you:\n  - client ID: v1.1.0, was v1.2.0\n")
}
