package pins

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/gitcmd"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Baseline shows whether importing brokerfault has raised the client version of a service whose cases are in the
// service's module.
type Baseline struct {
	// harness is brokerfault's go.mod, and committed is the service's go.mod as of the last commit.
	harness, committed *Module
	// err says why harness or committed is nil.
	err error
}

// Baseline reads brokerfault's requirements, and the module's requirements in the last commit. It needs no network.
func (m *Module) Baseline(ctx context.Context) Baseline {
	harness, errHarness := m.loadHarness(ctx)
	readCommitted := func(path string) ([]byte, error) { return m.readCommitted(ctx, path) }
	committed, err := reader{tests: m.Dir, committed: readCommitted}.load(m.Dir)
	return Baseline{harness, committed, cmp.Or(err, errHarness)}
}

// Check returns an error if brokerfault's requirement has raised a client module of the build above its version in the
// last commit. It returns a warning if that may have happened, but one of the versions is unknown.
func (base Baseline) Check(b Build, chosen []string) (warning string, err error) {
	var raised, upgrades, unknown []string
	for _, module := range b.selectedByGo(chosen) {
		got := b.Sources[module]
		if base.harness != nil && base.harness.required(module) != got.Version {
			continue // Something else requires this version.
		}
		switch was := base.committed; {
		case was == nil, was.selected(module) == "" && !was.listsAll():
			unknown = append(unknown, module+" "+got.Version)
		case was.selected(module) == "", was.Source(module).Same(got), semver.Compare(was.selected(module), got.Version) >= 0:
			// The module is new, or its version has not been raised.
		case base.harness == nil:
			unknown = append(unknown, module+" "+got.Version)
		default:
			raised = append(raised, fmt.Sprintf("%s from %s to %s", module, was.Source(module), got))
			upgrades = append(upgrades, module+"@"+got.Version)
		}
	}
	newModule := "faultgate new -client " + b.libraryName() + " -issue URL"
	if len(raised) > 0 {
		return "", fmt.Errorf("the test is not built with the versions in the last commit, "+
			"because brokerfault's requirements have raised\n  %s.\n"+
			"To test what you ship, undo the import of brokerfault, and move the case to a tests module.\n"+
			"This command creates one:\n  %s\n"+
			"To ship the newer versions, run\n  go get %s\nand commit go.mod",
			strings.Join(raised, ", and\n  "), newModule, strings.Join(upgrades, " "))
	}
	if len(unknown) == 0 {
		return "", nil
	}
	reason := cmp.Or(base.err, errors.New("the committed go.mod does not list its indirect requirements"))
	return fmt.Sprintf("the test is built with %s, and brokerfault's requirements may have raised what you ship (%v). "+
		"To test what you ship, undo the import of brokerfault, and move the case to a tests module, which this command creates: %s",
		strings.Join(unknown, " and "), reason, newModule), nil
}

// selectedByGo returns the client modules whose versions follow from requirements, and not from a replace directive or
// from faultgate's choice.
func (b Build) selectedByGo(chosen []string) []string {
	clients := b.Clients
	if clients[0] == "" { // The test names no client.
		clients = library.Paths()
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(b.Sources)), func(module string) bool {
		isTested := slices.ContainsFunc(clients, func(c string) bool {
			return b.Sources[c] != Source{} && PartOf(module, c) && !isChosen(c, chosen)
		})
		_, isReplaced := b.Replaced[module]
		return !isTested || isReplaced || isChosen(module, chosen) || b.Sources[module].Version == ""
	})
}

func (b Build) libraryName() string {
	for _, client := range b.Clients {
		if _, ok := library.Of(client); ok {
			return evidence.LibraryName(client)
		}
	}
	return "LIBRARY"
}

// loadHarness reads the go.mod of the brokerfault that the module is built with. A vendor directory lacks that file.
func (m *Module) loadHarness(ctx context.Context) (*Module, error) {
	cmd := gocmd.Command(ctx, m.Dir, []string{"GOPROXY=off"}, "list", "-mod=readonly", "-e", "-m", "-f={{.GoMod}}", Harness)
	path, _ := gocmd.Output(cmd) // After an error, the output is empty.
	if path == "" {
		return nil, errors.New("brokerfault's go.mod is not in the module cache")
	}
	return m.reader.parse(path)
}

// readCommitted returns a file's content in the last commit of the module's repository.
func (m *Module) readCommitted(ctx context.Context, path string) ([]byte, error) {
	rel, err := filepath.Rel(m.Dir, path)
	if err != nil {
		return nil, err
	}
	text, err := gitcmd.Command(ctx, m.Dir, nil, "cat-file", "blob", "HEAD:./"+filepath.ToSlash(rel)).Output()
	if err != nil {
		return nil, notCommittedError(rel)
	}
	return text, nil
}

// notCommittedError names a file that git cannot read from the last commit, for whatever reason.
type notCommittedError string

func (e notCommittedError) Error() string { return "git finds no committed " + string(e) }
func (e notCommittedError) Unwrap() error { return fs.ErrNotExist }
