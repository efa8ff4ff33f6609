package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

func TestPinMakesPlainGoTestFollowTheService(t *testing.T) {
	service, _ := ordersRepository(t)
	t.Chdir(service.dir)
	tests := remote{t, filepath.Join(service.dir, "brokertests")}
	for _, version := range []string{"v1.1.0", "v1.0.0"} { // An upgrade, and its revert.
		service.goCommand("get", clientModule+"@"+version)
		out, _ := says(t, results.ExitOK, "pin", "brokertests")
		require.Contains(t, out, "replace example.com/client => example.com/client "+version)
		require.Contains(t, tests.goCommand("test", "-vet=off", "-v"), "tested with "+version)
	}

	_, words := says(t, exitUsage, "pin")
	require.Contains(t, words, "example.com/orders is not the tests module of a service")

	before := filesOf(t, "brokertests")
	require.NoError(t, os.WriteFile("go.mod", []byte("module example.com/orders\n\ngo 1.26\n\nrequire example.com/client v1.99.0\n"), 0o600))
	_, words = says(t, results.ExitEnvironment, "pin", "brokertests")
	require.Contains(t, words, "v1.99.0")
	require.Equal(t, before, filesOf(t, "brokertests"))
}
