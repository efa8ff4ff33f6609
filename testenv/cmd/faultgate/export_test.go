package main

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
)

func TestExportWritesAFolderAndReplacesNothing(t *testing.T) {
	const id, dir = "kafka-go/write-during-close", "kafka-go-write-during-close/"
	t.Chdir(t.TempDir())
	list, _ := says(t, gate.ExitOK, "export")
	assert.Contains(t, list, id)
	says(t, gate.ExitOK, "export", id)
	gomod, err := os.ReadFile(dir + "go.mod")
	require.NoError(t, err)
	assert.Contains(t, string(gomod), "require github.com/segmentio/kafka-go v0.4.")

	require.NoError(t, os.WriteFile(dir+"bug_test.go", []byte("edited"), 0o600))
	says(t, exitUsage, "export", id)
	test, err := os.ReadFile(dir + "bug_test.go")
	require.NoError(t, err)
	assert.Equal(t, "edited", string(test))
}

func TestExportSaysWhatToDoWithoutATest(t *testing.T) {
	t.Chdir(t.TempDir())
	for id, want := range map[string]string{
		"typo":                         "not the ID",
		"franz-go/coordinator-address": "faultgate new -client franz-go -trial transactions_",
		"pulsarquota/self-heal":        "faultgate run -case",
		"sarama/nil-token":             "reported at https://",
	} {
		_, stderr := says(t, exitUsage, "export", id)
		assert.Contains(t, stderr, want)
	}
	written, err := os.ReadDir(".")
	require.NoError(t, err)
	assert.Empty(t, written)
}
