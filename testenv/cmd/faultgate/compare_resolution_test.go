package main

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
)

// retrySource returns the code of a module that stands for the retry library. The bus loses messages with v1.1.0.
func retrySource(version string) string {
	return "package retry\n\nconst Version = \"" + version + "\"\n"
}

// newServiceWithLibraries is like newOwnService. The repository also has the retry library in libs/good and libs/bad, and
// example.com/fork is a bad fork of it.
func newServiceWithLibraries(t *testing.T) ownService {
	t.Helper()
	s := newOwnService(t, "brokertests")
	t.Setenv("GOWORK", "off")
	publish(t, "example.com/fork", "v1.0.0", "", map[string]string{"retry.go": retrySource("v1.1.0")})
	writeFiles(t, map[string]string{
		"../libs/good/go.mod": "module example.com/retry\n\ngo 1.27\n", "../libs/good/retry.go": retrySource("good"),
		"../libs/bad/go.mod": "module example.com/retry\n\ngo 1.27\n", "../libs/bad/retry.go": retrySource("v1.1.0"),
		"../libs/unused/go.mod": "module example.com/unused\n\ngo 1.27\n", "../libs/unused/unused.go": "package unused\n",
	})
	s.commitAll()
	return s
}

func (s ownService) commitAll() {
	s.git("add", "-A")
	s.git("commit", "-qm", "edit", "--allow-empty")
}

// edit returns a step that runs go mod edit in a directory.
func (s ownService) edit(dir, flags string) func() {
	return func() { s.goCommand(append([]string{"-C", dir, "mod", "edit"}, strings.Fields(flags)...)...) }
}

func TestOwnTestsResolveModulesAsEachSideOfTheServiceDoes(t *testing.T) {
	runOnce(t)
	listedAs(t, onlyB)
	s := newServiceWithLibraries(t)
	start := strings.TrimSpace(s.git("rev-parse", "HEAD"))
	work := func(text string) func() {
		return func() { writeFiles(t, map[string]string{"../go.work": "go 1.27\n\nuse .\n" + text + "\n"}) }
	}
	replace := func(to string) func() { return s.edit("..", "-replace=example.com/retry="+to) }
	bump := s.edit("..", "-require=example.com/retry@v1.1.0")
	pinned := []func(){replace("./libs/good"), s.edit(".", "-replace=example.com/retry=../libs/good")}
	inWorkspace := []func(){s.edit("..", "-droprequire=example.com/retry"), work("use ./libs/good")}
	type steps = []func()
	for _, test := range []struct {
		name       string
		base, head steps
	}{
		{"changed directory", pinned, steps{replace("./libs/bad")}},
		{"replace added", nil, steps{replace("./libs/bad")}},
		{"replace removed", append(steps{bump}, pinned...), steps{s.edit("..", "-dropreplace=example.com/retry")}},
		{"remote fork", pinned, steps{replace("example.com/fork@v1.0.0")}},
		{"version", nil, steps{bump}},
		{"go.work replace", pinned, steps{work("replace example.com/retry => ./libs/bad")}},
		{"go.work use", pinned, steps{work("use ./libs/bad")}},
		{"go.work use without a requirement", append(pinned, inWorkspace...), steps{work("use ./libs/bad")}},
		{
			"edited directory that the tests module does not name",
			steps{replace("./libs/good"), s.edit(".", "-replace=example.com/retry=../libs/bad")},
			steps{s.replace("../libs/good/retry.go", "good", "v1.1.0")},
		},
		{
			"changed directory and code, with a bad one in the tests module",
			steps{replace("./libs/good"), s.edit(".", "-replace=example.com/retry=../libs/bad")},
			steps{replace("./libs/bad"), s.replace("../bus/bus.go", "package bus", "package bus // edited")},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			s.git("reset", "-q", "--hard", start)
			for _, side := range []steps{test.base, test.head} {
				for _, step := range side {
					step()
				}
				s.commitAll()
			}
			// A block needs a head that fails and a base that passes, so each side has had its own source.
			says(t, results.ExitFailed, "compare", "-own", "-base", "HEAD~", "-case", "b/orders", "-packages", "./b")
			says(t, results.ExitFailed, "run", "-own", "-packages", "./b")
		})
	}
}

func TestPinDropsAReplacementThatTheServiceHasDropped(t *testing.T) {
	s := newServiceWithLibraries(t)
	s.edit(".", "-replace=example.com/retry=../libs/bad")()
	says(t, results.ExitOK, "pin")
	text, err := os.ReadFile("go.mod")
	require.NoError(t, err)
	assert.NotContains(t, string(text), "libs/bad")
}
