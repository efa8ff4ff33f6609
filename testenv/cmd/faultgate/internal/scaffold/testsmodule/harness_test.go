package testsmodule

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/repo"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

func TestCIStepClonesBrokerfaultOnlyIfGoCannotDownloadIt(t *testing.T) {
	enterService(t, pinnedTests)
	tests, err := pins.Load("brokertests")
	require.NoError(t, err)
	const runs = "  GOWORK=off go -C brokertests tool faultgate run -own\n"

	e, stdout, _ := newEditor()
	require.NoError(t, e.printCIStep(tests, repo.Harness{Version: "v0.1.0"}))
	assert.Equal(t, "In CI, run this in the top directory of your repository:\n\n"+runs+"\n", stdout.String())

	stdout.Reset()
	require.NoError(t, e.printCIStep(tests, repo.Harness{
		Dir:        "/src/brokerfault",
		Commit:     "v0.0.0-20260101000000-0123456789ab",
		Remote:     "https://example.com/brokerfault.git",
		NotFetched: errors.New("it has changes that are not committed"),
	}))
	assert.Contains(t, stdout.String(), "  it has changes that are not committed\n")
	assert.Contains(t, stdout.String(), "  git clone https://example.com/brokerfault.git /tmp/brokerfault\n")
	assert.Contains(t, stdout.String(), "-replace "+pins.Harness+"=/tmp/brokerfault\n  GOWORK=off go -C brokertests mod tidy\n"+runs)
}
