package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const asCacheProgram = "cache-program"

func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == asCacheProgram {
		serveCache(os.Args[2])
		return
	}
	m.Run()
}

// serveCache is a read-only GOCACHEPROG. It serves the build cache in dir, so that the standard library is not compiled.
func serveCache(dir string) {
	requests, responses := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	file := func(id []byte, suffix string) string { return fmt.Sprintf("%s/%x/%x-%s", dir, id[:1], id, suffix) }
	_ = responses.Encode(map[string]any{"KnownCommands": []string{"get"}})
	for {
		var request struct {
			ID       int
			ActionID []byte
		}
		if requests.Decode(&request) != nil {
			return
		}
		response := map[string]any{"ID": request.ID, "Miss": true}
		entry, _ := os.ReadFile(file(request.ActionID, "a"))
		var action, output []byte
		if _, err := fmt.Sscanf(string(entry), "v1 %x %x", &action, &output); err == nil {
			if info, err := os.Stat(file(output, "d")); err == nil && !info.IsDir() {
				response = map[string]any{"ID": request.ID, "OutputID": output, "Size": info.Size(), "DiskPath": file(output, "d")}
			}
		}
		_ = responses.Encode(response)
	}
}

func TestToolRunsWithACacheProgram(t *testing.T) {
	enterTestsModule(t)
	self, err := os.Executable()
	require.NoError(t, err)
	cache, err := exec.CommandContext(t.Context(), "go", "env", "GOCACHE").Output()
	require.NoError(t, err)
	// The value is stored as by go env -w, where an empty variable does not override it.
	config, temp := t.TempDir(), t.TempDir()
	write(t, config, "env", fmt.Sprintf("GOCACHEPROG='%s' %s '%s'\n", self, asCacheProgram, strings.TrimSpace(string(cache))))
	t.Setenv("GOENV", filepath.Join(config, "env"))
	t.Setenv("GOCACHEPROG", "")
	t.Setenv("GOTMPDIR", temp)

	cmd := exec.CommandContext(t.Context(), "go", "tool", "faultgate", "run")
	out, _ := cmd.CombinedOutput()
	assert.Contains(t, string(out), `["run"] v1.1.0`)
	assert.Equal(t, 4, cmd.ProcessState.ExitCode())
	left, err := os.ReadDir(temp)
	require.NoError(t, err)
	assert.Empty(t, left)
}
