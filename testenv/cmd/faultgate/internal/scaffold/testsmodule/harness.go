package testsmodule

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"strings"

	"al.essio.dev/pkg/shellescape"
	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/repo"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/progress"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

const findingHarness = "finding the revision of brokerfault"

// ownHarness returns the revision of brokerfault that this command was built from.
func (e Editor) ownHarness(ctx context.Context) (repo.Harness, error) {
	at, err := repo.Locate(ctx, nil)
	if err != nil {
		return repo.Harness{}, err
	}
	if at.Dir == "" {
		return repo.Harness{}, errors.New("this command does not know its source")
	}
	defer progress.Step(e.Stderr, findingHarness)()
	return repo.HarnessIn(ctx, at.Dir)
}

// namedHarness returns the revision of brokerfault that pin's flag names for a tests module.
func (e Editor) namedHarness(ctx context.Context, tests *pins.Module, name string) (repo.Harness, error) {
	defer progress.Step(e.Stderr, findingHarness)()
	if modfile.IsDirectoryPath(name) {
		dir, err := filepath.Abs(name)
		if err != nil {
			return repo.Harness{}, err
		}
		return repo.HarnessIn(ctx, dir)
	}
	if module, revision, hasModule := strings.Cut(name, "@"); hasModule {
		return repo.FetchHarness(ctx, module, revision)
	}
	current := tests.Source(pins.Harness)
	if current.Dir != "" {
		return repo.Harness{}, fmt.Errorf("the module takes brokerfault from %s: check out %q there, and name that directory, "+
			"or name MODULE@REVISION", current.Dir, name)
	}
	return repo.FetchHarness(ctx, cmp.Or(current.Fork, pins.Harness), name)
}

// printCIStep prints what a colleague or a CI job runs in a fresh checkout, for a tests module that requires h.
func (e Editor) printCIStep(tests *pins.Module, h repo.Harness) error {
	dir := cmp.Or(repo.InRepository(tests.Dir), filepath.Base(tests.Dir))
	goCommand := "go -C " + shellescape.Quote(dir)
	if !tests.InWorkspace() {
		goCommand = "GOWORK=off " + goCommand
	}
	var about string
	var steps []string
	switch {
	case h.Dir != "":
		about = fmt.Sprintf(aboutClone, strings.ReplaceAll(h.NotFetched.Error(), "\n", "\n  "), shellescape.Quote(h.Dir))
		steps = append(cloneSteps(h, dir), goCommand+" mod edit -replace "+pins.Harness+"="+jobsClone, goCommand+" mod tidy")
	case h.Fork != "":
		about = fmt.Sprintf(aboutFork, h.Fork)
	}
	steps = append(steps, goCommand+" tool faultgate run -own")
	text := about + "In CI, run this in the top directory of your repository:\n\n  " + strings.Join(steps, "\n  ") + "\n"
	_, err := fmt.Fprintln(e.Stdout, escape.Terminal(text))
	return err
}

// jobsClone is where a CI job puts its clone of brokerfault.
const jobsClone = "/tmp/brokerfault"

// cloneSteps returns the commands that give a CI job the brokerfault of the tests module in dir.
func cloneSteps(h repo.Harness, dir string) []string {
	if h.Commit == "" {
		return []string{"cp -R YOUR-COPY-OF-BROKERFAULT " + jobsClone}
	}
	// The commit is read from go.mod, so that the job follows pin --brokerfault.
	commit := `"$(sed -n 's|.*/brokerfault v0.0.0-[0-9]*-||p' ` + shellescape.Quote(path.Join(dir, "go.mod")) + `)"`
	return []string{
		"git clone " + shellescape.Quote(cmp.Or(h.Remote, "URL-OF-BROKERFAULT")) + " " + jobsClone,
		"git -C " + jobsClone + " checkout " + commit,
	}
}

// aboutFork is a format string for the module path of a fork.
const aboutFork = `The module takes brokerfault from %s, so colleagues and CI jobs need no clone.
If that repository is private, they need access to it, and its path in GOPRIVATE.

`

// aboutClone is a format string for the reason why a clone cannot be downloaded, and for its directory.
const aboutClone = `The module's go.mod has the path of your clone of brokerfault, because the go command cannot download that clone:

  %s

Colleagues and CI jobs therefore need a clone too. To change that, push its commit to a server, and add a private server
to GOPRIVATE. Then run this in the module's directory:

  faultgate pin -brokerfault %s

`
