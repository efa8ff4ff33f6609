package testenv_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/testenv"
)

// outputOf returns the log, the attributes and the artifacts of a case.
func outputOf(t *testing.T, steps func(*testenv.Env)) (output string) {
	t.Helper()
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	t.Setenv("BROKERFAULT_KEEP", "1")
	artifacts := filepath.Join(dir, "brokerfault-evidence-artifacts") // With go test -artifacts, the files are kept here.
	require.NoError(t, os.Mkdir(artifacts, 0o700))
	d := testdouble.Run(t, func(d *testdouble.T) {
		d.Artifacts = artifacts
		steps(testenv.Incident(d, "", testenv.Program("billing"), testenv.Case{NoFault: true}))
	})
	output = d.Text()
	for key, value := range d.Attrs() {
		output += "\n" + key + "=" + value
	}
	files, _ := filepath.Glob(filepath.Join(dir, "brokerfault-evidence-*", "*"))
	require.NotEmpty(t, files)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		output += "\n" + string(text)
	}
	return output
}

func TestNoSecretReachesTheOutputOfACase(t *testing.T) {
	idle := testenv.ProgramSpec{Command: []string{"sleep", "600"}, Env: []string{"PHRASE=EXAMPLE of several words", "MODE=violation"}}
	for name, tt := range map[string]struct {
		spec        testenv.ProgramSpec
		fails, says string
	}{
		"one word":       {spec: testenv.ProgramSpec{Command: []string{"./billing -api-key EXAMPLE"}}, says: "split it"},
		"variable first": {spec: testenv.ProgramSpec{Command: []string{"TOKEN=EXAMPLE", "./billing"}}, says: "put it into Env"},
		"parts": {says: "${KEYS} ${BASIC} ${HOOK}", spec: testenv.ProgramSpec{
			Command: []string{"sh", "-c", `echo "rejected: ${KEYS%,*} ${BASIC#*:} ${HOOK#*sig=}"; exit 1`},
			Env:     []string{"KEYS=EXAMPLE-3,EXAMPLE-4", "BASIC=admin:EXAMPLE-5", "HOOK=https://example.com/hook?sig=EXAMPLE-6"},
		}},
		"a variable in an error": {spec: idle, fails: `rejected "EXAMPLE of several words"`, says: `"symptom":"violation"`},
		"an unknown credential":  {spec: idle, fails: `401 for {"password":"EXAMPLE"} with Bearer EXAMPLE-9`, says: "401 for"},
	} {
		t.Run(name, func(t *testing.T) {
			output := outputOf(t, func(env *testenv.Env) {
				env.RunProgram(tt.spec)
				env.Note("%s", tt.fails)
				env.Within("it works", time.Minute, func(context.Context) error {
					if tt.fails != "" {
						return testenv.Permanent(errors.New(tt.fails))
					}
					return errors.New("it does not")
				})
			})
			assert.Contains(t, output, tt.says)
			for line := range strings.Lines(output) {
				assert.NotContains(t, line, "EXAMPLE")
			}
		})
	}
}
