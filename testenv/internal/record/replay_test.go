package record

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/subject"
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
