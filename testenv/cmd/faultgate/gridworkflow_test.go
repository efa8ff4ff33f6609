package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// downloaded lays artifacts out as actions/download-artifact does with a pattern: each in a folder
// with its name, one alone without, and no folder at all for none.
func downloaded(t *testing.T, to string, artifacts map[string]string) {
	t.Helper()
	for name, from := range artifacts {
		at := filepath.Join(to, name)
		if len(artifacts) == 1 {
			at = to
		}
		require.NoError(t, os.CopyFS(at, os.DirFS(from)))
	}
}

func TestGridMergesWhatItsMachinesReport(t *testing.T) {
	tier.Harness(t)
	module(t, fourCases)
	workspace, err := os.Getwd()
	require.NoError(t, err)
	calls := installs(t, realFaultgate(t))
	plan := stepNamed(t, "grid.yml", "plan", "plan").run(t,
		`{"inputs": {"flags": "-broker pulsar=3.0.2,4.0.0 -case one", "shards": "2"}}`, "GOTOOLCHAIN=local")
	require.Zero(t, plan.code, plan.log)
	var m matrix
	require.NoError(t, json.Unmarshal([]byte(plan.outputs["matrix"]), &m), plan.log)
	require.Len(t, m.Include, 2)

	shards := map[string]string{}
	for _, job := range m.Include {
		temp := t.TempDir()
		args, err := json.Marshal(job.Args)
		require.NoError(t, err)
		got := stepNamed(t, "grid.yml", "run", "run").run(t,
			`{"inputs": {"runtime": "process"}, "matrix": {"args": `+string(args)+`}}`, "RUNNER_TEMP="+temp, "GOTOOLCHAIN=local")
		require.Zero(t, got.code, got.log)
		shards["shard-"+strconv.Itoa(job.Shard)] = filepath.Join(temp, "evidence")
	}
	text, err := os.ReadFile(calls)
	require.NoError(t, err)
	assert.NotContains(t, string(text), "GOTOOLCHAIN=local", "a client may want a newer Go")

	cutOff := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(cutOff, "run.json"), nil, 0o600))
	for _, tt := range []struct {
		name      string
		artifacts map[string]string
		code      int
		cells     int
	}{
		{"two", shards, results.ExitOK, m.Include[0].Cells + m.Include[1].Cells},
		{"one", map[string]string{"shard-1": shards["shard-1"]}, results.ExitEnvironment, m.Include[0].Cells},
		{"one that was cut off", map[string]string{"shard-1": shards["shard-1"], "shard-2": cutOff}, results.ExitEnvironment, m.Include[0].Cells},
		{"none", nil, results.ExitEnvironment, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			temp := t.TempDir()
			downloaded(t, filepath.Join(temp, "report"), tt.artifacts)
			got := stepNamed(t, "grid.yml", "merge", "merge").run(t, `{}`, "RUNNER_TEMP="+temp, "GITHUB_WORKSPACE="+workspace)
			require.Equal(t, tt.code, got.code, got.log)
			if tt.cells == 0 {
				assert.Contains(t, got.log, "::error::No machine has left a report")
				return
			}
			r, err := results.Read(filepath.Join(temp, "report", "report.json"))
			require.NoError(t, err)
			assert.Len(t, r.Cells, tt.cells)
			assert.Contains(t, got.summary, "cases/one")
		})
	}
}

func TestGridRefusesMoreMachinesThanAMatrixTakes(t *testing.T) {
	installs(t, "echo a plan\n")
	got := stepNamed(t, "grid.yml", "plan", "plan").run(t, `{"inputs": {"flags": "", "shards": "257"}}`)
	assert.Equal(t, exitUsage, got.code)
	assert.Contains(t, got.log, "up to 256 jobs of a matrix, not 257")
}

func TestNightlyAddsWhatWasSeenToTheTrackRecord(t *testing.T) {
	if _, err := exec.LookPath("jq"); err != nil {
		t.Skip("the step needs jq, which GitHub's runners have")
	}
	t.Chdir(t.TempDir())
	put := func(dir, text string) string {
		require.NoError(t, os.MkdirAll(dir, 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "trackrecord.json"), []byte(text), 0o600))
		return dir
	}
	seen := func(name, date string) string {
		return `[{"case": "` + name + `", "client_version": "v1", "broker_version": "4", "runtime": "process", "date": "` + date + `"}]`
	}
	put("testenv/testdata", seen("one", "2026-01-01"))
	newer, other := put(t.TempDir(), seen("one", "2026-02-02")), put(t.TempDir(), seen("two", "2026-02-02"))
	for _, tt := range []struct {
		name      string
		artifacts map[string]string
		want      string
	}{
		{"two", map[string]string{"seen-a": newer, "seen-b": other}, "one 2026-02-02, two 2026-02-02, "},
		{"one", map[string]string{"seen-a": newer}, "one 2026-02-02, "},
		{"none", nil, "one 2026-01-01, "},
	} {
		temp := t.TempDir()
		downloaded(t, filepath.Join(temp, "seen"), tt.artifacts)
		got := stepNamed(t, "nightly.yml", "record", "add what was seen").run(t, `{}`, "RUNNER_TEMP="+temp)
		require.Zero(t, got.code, got.log)
		text, err := os.ReadFile(filepath.Join(temp, "trackrecord.json"))
		require.NoError(t, err)
		var record []struct{ Case, Date string }
		require.NoError(t, json.Unmarshal(text, &record))
		all := ""
		for _, r := range record {
			all += r.Case + " " + r.Date + ", "
		}
		assert.Equal(t, tt.want, all, tt.name)
	}
}
