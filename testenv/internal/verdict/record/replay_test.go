package record

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/client/subject"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

func TestReplayOfACaseInACacheNamesNoPackage(t *testing.T) {
	t.Setenv(evidence.KeepGoing, "1")
	client := subject.Client{Module: "github.com/twmb/franz-go", Symbol: kgo.NewClient}
	for _, module := range []string{"", clientsModule} {
		r := New(t, &subject.Case{Name: "a/b", Client: client}, new(settings.Settings), nil, lease.NewSet(lease.Options{}))
		r.dir = t.TempDir()
		file, past := r.dir+"/go.mod", time.Now().Add(-time.Hour)
		text := "module github.com/brokerfault/brokerfault" + module + "\nrequire " + client.Module + " " + client.Version()
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		require.NoError(t, os.Chtimes(file, past, past)) // go test caches no result that depends on a recent file.
		require.NotContains(t, r.Replay(), evidence.KeepGoing)
		r.KeepGoingInReplay()
		require.Contains(t, r.Replay(), evidence.KeepGoing+"=1 faultgate run -client "+client.Module+"="+client.Version()+" -case '^a/b$'")
	}
}

func TestReplayUsesGoToolOnlyWhereTheModuleDeclaresIt(t *testing.T) {
	t.Setenv(evidence.RevisionSetting, "v1.4.0") // Only faultgate can replay a run of another revision.
	for directive, want := range map[string]string{
		"": "^faultgate run ", "tool " + pins.Launcher: "^go tool faultgate run ", "tool " + pins.Command: "^go tool faultgate run ",
	} {
		assert.Regexp(t, want, recordInModule(t, "a/b", directive).replay(nil))
	}
}

// recordInModule returns the record of a case in a module whose go.mod has these directives.
func recordInModule(t *testing.T, name, directives string) *Record {
	t.Helper()
	c := &subject.Case{Name: name, Client: subject.Client{IsNone: true}}
	r := New(t, c, new(settings.Settings), nil, lease.NewSet(lease.Options{}))
	r.dir = t.TempDir()
	file, past := r.dir+"/go.mod", time.Now().Add(-time.Hour)
	require.NoError(t, os.WriteFile(file, []byte("module example.com/brokertests\n"+directives), 0o600))
	require.NoError(t, os.Chtimes(file, past, past)) // go test caches no result that depends on a recent file.
	return r
}

func TestCommandForUpgradesFitsTheModuleAndTheCase(t *testing.T) {
	const tool, trial = "tool github.com/brokerfault/brokerfault/testenv/cmd/faultgate\n", "start.offset-fetch.not-coordinator.once"
	t.Setenv("BROKERFAULT_SCALE", "2")
	command := func(name, directives string) string { return recordInModule(t, name, directives).TryUpgrades() }
	assert.Contains(t, command("a/b", tool), "SCALE=2 go tool faultgate run -try-upgrades -own -packages . -case '^a/b$'")
	assert.Contains(t, command("a/b", "tool "+pins.Launcher), "SCALE=2 go tool faultgate run ")
	assert.Contains(t, command("a/b", ""), "SCALE=2 faultgate run ")
	assert.Contains(t, command("a/sweep/b/"+trial, tool), "sweep -try-upgrades -trial "+trial+" -own -packages . -case '^a/sweep/b$'")
	assert.Empty(t, command("", tool))
	t.Setenv(evidence.ServiceCommand, "faultgate service -claim "+evidence.ClaimInCommand)
	assert.Empty(t, command("service/killed/orders", tool))
}
