package suite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// maxReruns limits the restarts of one package, for a client that crashes in every trial.
const maxReruns = 64

// labeledTracebacks returns the GODEBUG setting that makes a crash report show which test the goroutine belongs to.
func labeledTracebacks() string {
	return "GODEBUG=" + strings.TrimSuffix("tracebacklabels=1,"+os.Getenv("GODEBUG"), ",")
}

// rerunCrashed runs the tests that a crash left without a result. If the crash does not name its test, as on the
// goroutine of a timer, each rerun withholds half of the suspects.
func (r moduleRun) rerunCrashed(ctx context.Context, out *results.Collector, test func(pkg, skip string) error) error {
	var endless []error
	for _, pkg := range slices.Sorted(maps.Keys(out.Crashed())) {
		var withheld []string
		for n := 0; ctx.Err() == nil; n++ {
			suspects := out.Crashed()[pkg]
			if len(suspects)+len(withheld) == 0 {
				break
			}
			if n == maxReruns {
				endless = append(endless, fmt.Errorf("the tests of %s still crash after %d restarts, so the rest did not run", pkg, n))
				break
			}
			done := out.Rewind(pkg, withheld, r.Runs())
			switch len(suspects) {
			case 0:
				withheld = withheld[(len(withheld)+1)/2:]
			case 1:
				withheld = nil
			default:
				withheld = append(withheld, suspects[len(suspects)/2:]...)
			}
			_, _ = fmt.Fprintf(r.Suite.Stderr, "running the remaining tests of %s after a crash\n", pkg)
			if err := test(pkg, r.skipping(slices.Concat(done, withheld))); err != nil {
				return err
			}
		}
	}
	if r.purpose == toList {
		return nil // The source names the remaining tests.
	}
	return errors.Join(endless...)
}

// skipping returns a value of -skip for these tests and those that the user skips.
func (r moduleRun) skipping(tests []string) string {
	siblings := map[string][]string{}
	for _, test := range tests {
		parent, name := path.Split(regexp.QuoteMeta(test))
		siblings[parent] = append(siblings[parent], name)
	}
	var patterns []string
	// go test takes the first pattern that matches, even partly, so parents come first.
	for _, parent := range slices.Sorted(maps.Keys(siblings)) {
		patterns = append(patterns, "^"+strings.ReplaceAll(parent, "/", "$/^")+"("+strings.Join(siblings[parent], "|")+")$")
	}
	if flags := extractFlags(slices.Concat(strings.Fields(gocmd.Flags()), r.caseFlags, r.Suite.Flags), "skip"); len(flags) > 0 {
		if _, own, _ := strings.Cut(flags[len(flags)-1], "="); own != "" {
			patterns = append(patterns, own)
		}
	}
	return strings.Join(patterns, "|")
}

// replayOf returns the command that repeats a run whose test has not reported one.
func (r moduleRun) replayOf(cell *results.Cell) string {
	s, set := r.Suite, r.set
	isSetting := func(variable string) bool { return strings.HasPrefix(variable, settings.Prefix) }
	replay := evidence.Replay{
		Settings: slices.Concat(seq.Filter(s.Env, isSetting), set.Settings()), Package: cell.Package, Test: cell.Test, Case: cell.Case,
		Installed: pins.Within(cell.Package, rootModule), Own: true, Clients: seq.Map(set.Clients, ModuleVersion.Flag),
	}
	replay.Dependencies = seq.Map(set.Dependencies, ModuleVersion.Flag)
	for _, variable := range s.Env {
		if commit, found := strings.CutPrefix(variable, evidence.RevisionSetting+"="); found {
			replay.Revision = commit
		}
	}
	for _, flag := range extractFlags(s.Flags, "tags") {
		_, replay.Tags, _ = strings.Cut(flag, "=")
	}
	return replay.String()
}

// keepCrash sets the replay command of a crashed case, and saves its log and stack.
func (r moduleRun) keepCrash(cell *results.Cell) error {
	cell.Replay = cmp.Or(cell.Replay, r.replayOf(cell))
	if r.Artifacts == "" {
		return nil
	}
	if cell.Artifacts == "" {
		dir, err := os.MkdirTemp(r.Artifacts, "crash-")
		if err == nil {
			cell.Artifacts, err = filepath.Abs(dir)
		}
		if err != nil {
			return fmt.Errorf("keep the evidence of a crash: %w", err)
		}
	}
	return os.WriteFile(filepath.Join(cell.Artifacts, "crash.txt"), []byte(cell.Output+"\n"), 0o644)
}
