package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/jedib0t/go-pretty/v6/text"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
)

// assertFits checks that no line is wider than a CI log shows.
func assertFits(t *testing.T, output string) {
	t.Helper()
	for line := range strings.Lines(output) {
		assert.LessOrEqual(t, text.StringWidth(strings.TrimRight(line, "\n")), 120, line)
	}
}

func TestEachCommandHasAGroupAndAnExample(t *testing.T) {
	for _, c := range newRoot().Commands() {
		assert.NotEmpty(t, c.GroupID, "add %s to tasks in help.go", c.Name())
		assert.Regexp(t, `(?m)^  .*faultgate `+c.Name()+`\b`, c.Example, "give %s an Example", c.Name())
	}
}

func TestHelpOpensWithTheTutorialAndEndsWithTheMaintainersCommands(t *testing.T) {
	out, _ := says(t, results.ExitOK)
	steps, commands, found := strings.Cut(out, "Usage:")
	require.True(t, found)
	first := []string{"  faultgate new", "  faultgate pin", "  faultgate run"}
	assert.Equal(t, first, regexp.MustCompile(`(?m)^  faultgate \w+`).FindAllString(steps, -1))
	assert.Regexp(t, `Maintain brokerfault:\n  judge .*\n\nFlags:`, commands)
	assertFits(t, out)
}

func TestHelpOfEachCommandFits(t *testing.T) {
	for _, c := range newRoot().Commands() {
		out, _ := says(t, results.ExitOK, "help", c.Name())
		assertFits(t, out)
	}
}

func TestStrayArgumentIsRejected(t *testing.T) {
	for _, line := range []string{"run other", "compare other", "run -case killed other", "compare -base origin/v2 other -- -v"} {
		_, stderr := says(t, exitUsage, strings.Fields(line)...)
		assert.Contains(t, stderr, `takes only flags, and "other" is not one`)
	}
}
