package servicetest

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
)

func shell(script string) supervisor.Command {
	return supervisor.Command{Args: []string{"/bin/sh", "-c", script}}
}

func TestFailedOutputCommandIsNoEmptyOutput(t *testing.T) {
	_, err := readCommand(testPrefix, shell("echo no such table >&2; exit 1"), t.TempDir(), nil)(t.Context())
	require.ErrorContains(t, err, "exit status 1: no such table")
	seen, err := readCommand(testPrefix, shell("printf "+testPrefix.id(4)), t.TempDir(), nil)(t.Context())
	require.NoError(t, err)
	assert.Equal(t, []sighting{{n: 4}}, seen.list)
}
