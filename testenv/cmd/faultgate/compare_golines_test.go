package main

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
)

// agingBus loses messages with the seeds from before Go 1.24, and if its library has the loops from before Go 1.22.
const agingBus = `package bus

import ("math/rand"; "example.com/loops")

func first() int64 { rand.Seed(1); return rand.Int63() }

func Loses() bool { return first() == first() || loops.ShareVariables() }
`

const loopsSource = `package loops

func ShareVariables() bool {
	var all []*int
	for _, n := range []int{1, 2} {
		all = append(all, &n)
	}
	return all[0] == all[1]
}
`

func TestOwnTestsRunWithTheGoLinesOfEachSide(t *testing.T) {
	runOnce(t)
	listedAs(t, onlyB)
	s := newOwnService(t, "brokertests")
	t.Setenv("GOWORK", "off")
	writeFiles(t, map[string]string{
		"../go.mod":     "module example.com/svc\n\ngo 1.24\n\nrequire example.com/loops v0.0.0\nreplace example.com/loops => ./loops\n",
		"../bus/bus.go": agingBus, "../other/other.go": "package other\n",
		"../loops/go.mod": "module example.com/loops\n\ngo 1.22\n", "../loops/loops.go": loopsSource,
	})
	s.edit(".", "-require=example.com/client@v1.0.0 -replace=example.com/loops=../loops")()
	s.goCommand("mod", "tidy")
	s.commitAll()
	s.git("tag", "start")
	work := func() { writeFiles(t, map[string]string{"../go.work": "go 1.24\n\ngodebug default=go1.23\n\nuse .\n"}) }
	for name, test := range map[string]struct {
		edit func()
		code int
	}{
		"an older go line":      {s.edit("..", "-go=1.23"), results.ExitFailed},
		"a newer go line":       {s.edit("..", "-go=1.25"), results.ExitOK},
		"a godebug line":        {s.edit("..", "-godebug=randseednop=0"), results.ExitFailed},
		"the line of a go.work": {work, results.ExitFailed},
		"the line of a library": {s.edit("../loops", "-go=1.21"), results.ExitFailed},
	} {
		t.Run(name, func(t *testing.T) {
			s.git("reset", "-q", "--hard", "start")
			test.edit()
			s.commitAll()
			_, words := says(t, test.code, "compare", "-own", "-base", "start", "-packages", "./b")
			assert.Contains(t, words, "running the tests")
			assert.NotContains(t, words, "not tested as shipped")
		})
	}
	t.Run("a removed setting in the base", func(t *testing.T) {
		s.git("reset", "-q", "--hard", "start")
		s.edit("..", "-godebug=tlsrsakex=1")()
		s.commitAll()
		s.edit("..", "-dropgodebug=tlsrsakex")()
		_, words := says(t, results.ExitOK, "compare", "-own", "-base", "HEAD", "-packages", "./b")
		assert.Contains(t, words, "not tested as shipped: godebug tlsrsakex=1")
	})
}
