package main

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/audit"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
)

// auditedModule enters a new offline module with these directives, and further files as pairs of name and text.
func auditedModule(t *testing.T, directives string, more ...string) {
	t.Helper()
	files := fstest.MapFS{"go.mod": {Data: []byte("module example.com/orders\ngo 1.22\n" + directives + "\n")}}
	for pair := range slices.Chunk(more, 2) {
		files[pair[0]] = &fstest.MapFile{Data: []byte(pair[1])}
	}
	t.Chdir(t.TempDir())
	require.NoError(t, os.CopyFS(".", files))
	t.Setenv("GOPROXY", "off")
	t.Setenv("GOWORK", "")
}

func auditClients(t *testing.T, code int, args ...string) []audit.Client {
	t.Helper()
	out, _ := says(t, code, append([]string{"audit", "-json"}, args...)...)
	var r audit.Report
	require.NoError(t, json.Unmarshal([]byte(out), &r))
	require.Equal(t, code, r.ExitCode)
	return r.Clients
}

func TestAuditListsTheWorstBugFirstAndItsUpgradePasses(t *testing.T) {
	auditedModule(t, "require github.com/twmb/franz-go v1.20.6\nrequire github.com/twmb/franz-go/pkg/kmsg v1.12.0 // indirect")
	t.Setenv("PATH", "") // no go, git or java
	clients := auditClients(t, gate.ExitFailed)
	require.Len(t, clients, 1)
	worst, upgrade := clients[0].Findings[0], clients[0].Upgrade
	assert.Equal(t, findings.Tested, worst.Confidence)
	assert.Equal(t, "faultgate run -case '^kafkatest/callers-give-up/franz-go$' -client github.com/twmb/franz-go=v1.20.6", worst.Reproduce)

	out, _ := says(t, gate.ExitFailed, "audit", "./...")
	for _, want := range []string{worst.Title, worst.Workaround, worst.Reproduce, "tested;", "inferred;", upgrade.Module + "@" + upgrade.Version} {
		assert.Contains(t, out, want)
	}
	assert.Equal(t, 1, strings.Count(out, "go get"))
	all, _ := says(t, gate.ExitFailed, "audit", "-all")
	assert.Equal(t, len(clients[0].Findings), strings.Count(all, "Reproduce:"))

	auditedModule(t, "require "+upgrade.Module+" "+upgrade.Version)
	assert.Nil(t, auditClients(t, gate.ExitOK)[0].Upgrade)
	auditClients(t, gate.ExitFailed, "-strict")
}

func TestAuditReportsHowFarItsDataCoversAClient(t *testing.T) {
	const replaced = "github.com/IBM/sarama v1.62.0\nreplace github.com/IBM/sarama "
	for _, c := range []struct {
		require  string
		coverage audit.Coverage
		code     int
		text     string
	}{
		{replaced + "=> example.com/fork v1.62.0", audit.Replaced, 4, "sarama=example.com/fork@v1.62.0"},
		{replaced + "=> \"/my fork\"", audit.Replaced, 4, "'github.com/IBM/sarama=/my fork'"},
		{replaced + "=> github.com/IBM/sarama v1.60.0", audit.Covered, 1, "pins v1.60.0"},
		{replaced + "v1.0.0 => ./unused", audit.Covered, 0, "Passed"},
		{"github.com/IBM/sarama v1.60.1-0.20260101000000-0123456789ab", audit.Covered, 1, "a commit"},
		{"github.com/IBM/sarama v1.999.0", audit.Newer, 0, "newer than"},
		{"github.com/Shopify/sarama v1.0.0", audit.Older, 4, "go get github.com/IBM/sarama@"},
		{"github.com/confluentinc/confluent-kafka-go v1.0.0", audit.Older, 4, "change your imports"},
		{"github.com/apache/pulsar-client-go v0.16.0", audit.Covered, 1, "Adds an open bug"},
		{"github.com/twmb/franz-go/v2 v2.0.0 // indirect", audit.NoData, 4, "no data"},
	} {
		t.Run(c.text, func(t *testing.T) {
			auditedModule(t, "require "+c.require)
			clients := auditClients(t, c.code)
			require.Len(t, clients, 1)
			assert.Equal(t, c.coverage, clients[0].Coverage)
			out, _ := says(t, c.code, "audit")
			assert.Contains(t, out, c.text)
			auditClients(t, gate.ExitOK, "-strict", "-ignore", clients[0].Module)
		})
	}
}

func TestAuditIgnoresOnlyWhatIsNamed(t *testing.T) {
	auditedModule(t, "require github.com/IBM/sarama v1.48.0\nrequire example.com/otelsarama v1.0.0 // indirect")
	auditClients(t, gate.ExitFailed, "-ignore", "kafkaclients/stalled-idempotent-batch")
	auditClients(t, gate.ExitOK, "-ignore", "kafkaclients/stalled-idempotent-batch,kafkaclients/leaderless-refresh")
	auditClients(t, gate.ExitNothingRan, "-strict", "-ignore", "github.com/IBM/sarama")
}

func TestAuditUsesTheVersionOfTheWorkspace(t *testing.T) {
	auditedModule(t, "require github.com/IBM/sarama v1.47.0", "cmd/main.go", "",
		"go.work", "go 1.22\nuse .\nuse ./other", "other/go.mod", "module other\nrequire github.com/IBM/sarama v1.60.0")
	assert.Equal(t, "v1.60.0", auditClients(t, gate.ExitFailed, "cmd")[0].Version)
	t.Setenv("GOWORK", "off")
	assert.Equal(t, "v1.47.0", auditClients(t, gate.ExitFailed, "-strict", "go.mod")[0].Version)
}

func TestAuditLooksBeyondAnUntidyGoMod(t *testing.T) {
	auditedModule(t, "require example.com/bus v1.0.0\nreplace example.com/bus => ./bus\nreplace github.com/IBM/sarama => ./fork",
		"bus/go.mod", "module example.com/bus\nrequire github.com/IBM/sarama v1.60.0", "fork/go.mod", "module github.com/IBM/sarama")
	assert.DirExists(t, auditClients(t, gate.ExitNothingRan)[0].Replacement)

	auditedModule(t, "require example.com/unavailable v1.0.0")
	assert.Equal(t, audit.Unresolved, auditClients(t, gate.ExitEnvironment)[0].Coverage)

	auditedModule(t, "")
	assert.Empty(t, auditClients(t, gate.ExitOK))
}

func TestAuditRejectsInvalidInput(t *testing.T) {
	auditedModule(t, "", "empty/go.mod", "", "branch/go.mod", "module x\nrequire github.com/IBM/sarama main", "go.sum", "")
	for _, args := range [][]string{{"missing"}, {"empty"}, {"branch"}, {"go.sum"}, {""}, {".", "."}, {"-ignore", "kafkatxn/typo"}} {
		out, stderr := says(t, exitUsage, append([]string{"audit"}, args...)...)
		assert.Empty(t, out, args)
		assert.Contains(t, stderr, "faultgate: ", args)
	}
}

func TestVersionCommandMatchesTheFlag(t *testing.T) {
	command, _ := says(t, gate.ExitOK, "version")
	flag, _ := says(t, gate.ExitOK, "-version")
	assert.Equal(t, flag, command)
}
