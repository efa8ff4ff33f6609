package changes

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
)

// Revision has what runs the current tests against the service's code and client versions at a git revision.
type Revision struct {
	Suite suite.Suite
	Sets  []suite.Set
	// Remove deletes the copy that the tests run in.
	Remove func()
}

// AtRevision returns a suite of the user's cases, and its sets, at a git revision. The working tree is only read.
func AtRevision(ctx context.Context, s suite.Suite, sets []suite.Set, revision string) (_ *Revision, err error) {
	root, err := workspace.Root(".")
	if err != nil {
		return nil, err
	}
	tests, err := buildlist.OpenOne(ctx, filepath.Join(root, "go.mod"))
	if err != nil {
		return nil, err
	}
	services, err := servicesOf(tests, true)
	if err != nil {
		return nil, err
	}
	onlyTests := len(services) > 0
	if !onlyTests {
		services = []string{root}
	}
	former, err := openServiceAt(ctx, revision, services)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			former.Close()
		}
	}()
	copied, err := former.WithTests(ctx, root, onlyTests)
	if err != nil {
		return nil, err
	}
	s, shipped, err := withServices(ctx, s, tests, services, former)
	if err != nil {
		return nil, err
	}
	here, err := filepath.Abs(".")
	if err != nil {
		return nil, err
	}
	below, err := filepath.Rel(root, here)
	if err != nil {
		return nil, err
	}
	s = s.WithRevision(former.Commit[:12], slices.Concat(shipped...))
	sets = slices.Clone(sets)
	for i := range sets {
		sets[i].Dir = filepath.Join(copied, below)
		sets[i].Code = former.Label()
	}
	return &Revision{Suite: s, Sets: sets, Remove: former.Close}, nil
}

// openServiceAt returns the first service that a revision has. The others may be in other repositories.
func openServiceAt(ctx context.Context, revision string, dirs []string) (*buildlist.Module, error) {
	var errs error
	for _, dir := range dirs {
		m, err := buildlist.OpenRevision(ctx, revision, dir)
		if err == nil {
			return m, nil
		}
		errs = errors.Join(errs, err)
	}
	return nil, fmt.Errorf("find the service: %w", errs)
}
