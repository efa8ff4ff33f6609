package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBisectTakesAClientWithoutItsVersion(t *testing.T) {
	_, words := says(t, exitUsage, "bisect", "-case", "one", "-client", "example.com/client=v1.1.0", "-good", "v1.0.0", "-bad", "v1.1.0")
	require.Contains(t, words, "bisect takes the module alone, example.com/client; its versions go into --good and --bad")
}
