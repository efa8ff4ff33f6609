package buildlist

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/module"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

// upgrade edits the copies of a module and of its go.work, so that the go command reads the requirements of each upgrade
// from its new source. It then raises the other modules as go get would. A replace directive does that for forks and
// directories too, and even if the module has replaced the dependency itself.
func (m *Module) upgrade(ctx context.Context, l *layout, dir, work string, upgrades []pins.Dependency) error {
	if len(upgrades) == 0 {
		return nil
	}
	run := func(dir string, args ...string) (string, error) {
		return gocmd.Output(gocmd.Command(ctx, dir, []string{"GOWORK=off", "GOFLAGS="}, args...))
	}
	mains := []string{m.Path()}
	edit := []string{"mod", "edit"}
	edited := filepath.Join(dir, "go.mod")
	if work != "" {
		used, err := m.list(ctx, dir, work)
		if err != nil {
			return err
		}
		mains = strings.Fields(used)
		edit = []string{"work", "edit"}
		edited = work
	}
	for _, u := range upgrades {
		if slices.Contains(mains, u.Module) {
			continue // The go command cannot replace it.
		}
		to := module.Version{Path: u.Source.Dir}
		if to.Path == "" {
			to = module.Version{Path: cmp.Or(u.Source.Fork, u.Module), Version: u.Source.Version}
		}
		var err error
		if module.CanonicalVersion(to.Version) != to.Version { // It is a query, such as a commit or "latest".
			if to.Version, err = run(l.dir, "list", "-m", "-f={{.Version}}", to.String()); err != nil {
				return err
			}
		}
		if !m.lists(u.Module) && to.Path == u.Module {
			if _, err := run(dir, "mod", "edit", "-require="+to.String()); err != nil {
				return err
			}
		}
		if _, err := run(dir, append(slices.Clip(edit), "-replace="+u.Module+"="+to.String(), edited)...); err != nil {
			return err
		}
	}
	return nil
}
