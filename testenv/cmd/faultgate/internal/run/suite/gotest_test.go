package suite

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

const oneEndsOneHangs = `package cases

import ("testing"; "time")

func TestA(t *testing.T) {
	t.Attr("case", "cases/a")
	t.Attr("verdict", "recovered")
}

func TestB(t *testing.T) {
	t.Attr("case", "cases/b")
	time.Sleep(time.Hour)
}
`

func TestInterruptReachesTheTestsAndKeepsWhatWasDone(t *testing.T) {
	tier.Harness(t)
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module example.com/cases\n\ngo 1.27\n"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "x_test.go"), []byte(oneEndsOneHangs), 0o600))
	ctx, cancel := context.WithCancel(t.Context())
	var out results.Collector
	// TestB begins right after; whether it has recorded its case is not known.
	out.Finished = func(results.Progress) { cancel() }
	args := []string{"test", "-json", "-count=1", "./..."}
	_, err := goTest(ctx, gocmd.Runner{Dir: dir}, args, []string{"GOFLAGS=", "GOWORK=off"}, &out, 0)
	require.NoError(t, err)
	r := out.Report(true)
	require.NotEmpty(t, r.Cells)
	assert.Equal(t, evidence.Recovered, r.Cells[0].Verdict)
	for _, c := range r.Cells[1:] {
		assert.Equal(t, evidence.Environment, c.Verdict)
	}
	assert.Equal(t, results.ExitEnvironment, r.ExitCode())
	assert.Contains(t, render.ReportText(r), "interrupted")
}

func TestPackagesGetAnHourUnlessGOFLAGSSetsALimit(t *testing.T) {
	require.Equal(t, []string{"-timeout=1h0m0s"}, packageLimit("-mod=mod -count=1", 0))
	require.Empty(t, packageLimit("-mod=mod -timeout=2h", 0))
}

func TestProgressNamesWhatAWrapperIsBuiltWith(t *testing.T) {
	var lines []string
	// The upgrade changes a Kafka client and a Pulsar client. The wrapper is for Kafka.
	set := Set{Clients: []ModuleVersion{
		{Module: "github.com/IBM/sarama", Version: "v1.61.1"}, {Module: "github.com/apache/pulsar-client-go", Version: "v0.21.0"},
	}}
	tell := set.namingBuiltOn(func(p results.Progress) { lines = append(lines, render.ProgressLine(p)) })
	for _, client := range []string{"github.com/orders/bus", "github.com/IBM/sarama"} {
		tell(results.Progress{Result: "pass", Cell: &results.Cell{Case: "bus/restart", Client: client, ClientVersion: "v1.0.0", Broker: "kafka", Verdict: evidence.Recovered}})
	}
	assert.Equal(t, []string{
		"pass    0.0s bus/restart, bus v1.0.0, sarama v1.61.1, kafka: recovered",
		"pass    0.0s bus/restart, sarama v1.0.0, kafka: inconclusive", // It is not the requested version.
	}, lines)
}
