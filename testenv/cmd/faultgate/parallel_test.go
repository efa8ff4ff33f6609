package main

import (
	"bytes"
	"encoding/json"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// meetsTheOther passes if it runs at the same time as that of another version.
const meetsTheOther = `package cases

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestCase(t *testing.T) {
	version := os.Getenv("BROKERFAULT_PULSAR")
	t.Attr("case", "pulsarcases/meet")
	t.Attr("broker", "pulsar")
	t.Attr("broker_version", version)
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Attr("verdict", "not run")
		t.Skip()
	}
	dir := os.Getenv("MEETING")
	if err := os.WriteFile(filepath.Join(dir, version), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(20 * time.Second); ; time.Sleep(20 * time.Millisecond) {
		if there, _ := os.ReadDir(dir); len(there) == 2 {
			break
		}
		if time.Now().After(end) {
			t.Attr("verdict", "not recovered")
			t.Fatal("the other one did not come")
		}
	}
	t.Attr("verdict", "recovered")
}
`

func TestCombinationsRunSideBySideAndAreToldInTheirOrder(t *testing.T) {
	module(t, meetsTheOther)
	t.Setenv("MEETING", t.TempDir())
	var out, progress bytes.Buffer
	code := Main([]string{"run", "-json", "-parallel", "2", "-broker", "pulsar=3.0.2,2.11.0"}, &out, &progress)
	require.Equal(t, results.ExitOK, code, progress.String()+out.String())
	var r results.Report
	require.NoError(t, json.Unmarshal(out.Bytes(), &r))
	require.Len(t, r.Cells, 2)
	assert.Equal(t, "3.0.2", r.Cells[0].BrokerVersion)
	assert.Equal(t, "2.11.0", r.Cells[1].BrokerVersion)

	assert.Equal(t, exitUsage, Main([]string{"run", "-parallel", "0"}, &out, &progress))
	assert.Contains(t, progress.String(), "--parallel 0: it must be at least 1")
}

// waitsForTheBase has a case that fails with v1.1.0, and one that then waits until the first ran with v1.2.0.
const waitsForTheBase = `package cases

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/client"
)

func begin(t *testing.T, name string) {
	t.Attr("case", "cases/"+name)
	t.Attr("client", "example.com/client")
	t.Attr("client_version", client.Version)
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("only lists")
	}
}

func TestOne(t *testing.T) {
	begin(t, "one")
	if client.Version == "v1.1.0" {
		t.Attr("verdict", "not recovered")
		t.Fatal("dead")
	}
	if err := os.WriteFile(filepath.Join(os.Getenv("MEETING"), "base"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Attr("verdict", "recovered")
}

func TestTwo(t *testing.T) {
	begin(t, "two")
	for end := time.Now().Add(20 * time.Second); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		if _, err := os.Stat(filepath.Join(os.Getenv("MEETING"), "base")); err == nil {
			t.Attr("verdict", "recovered")
			return
		}
	}
	t.Attr("verdict", "not recovered")
	t.Fatal("the base did not run")
}
`

func TestCaseThatIsKnownToFailOnTheHeadRunsFirst(t *testing.T) {
	tier.Harness(t)
	cases(t)
	writeFiles(t, map[string]string{"a_test.go": sweeps})
	for _, parallel := range []string{"1", "2"} {
		result := decision(t, results.ExitFailed, "-fail-fast", "-parallel", parallel, "-base", "go.mod", "-head", "old.mod")
		require.Len(t, result.Changes, 1)
		require.Equal(t, "cases/one", result.Changes[0].Case)
	}
}

func TestQuickCompareBeginsWithTheBaseWhileTheHeadGoesOn(t *testing.T) {
	cases(t)
	require.NoError(t, os.WriteFile("x_test.go", []byte(waitsForTheBase), 0o600))
	t.Setenv("MEETING", t.TempDir())
	out, _ := says(t, results.ExitFailed, "compare", "-quick", "-parallel", "2", "-base", "go.mod", "-head", "old.mod")
	require.Contains(t, out, "1 regressed, 1 holds")
}
