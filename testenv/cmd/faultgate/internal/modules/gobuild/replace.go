package gobuild

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/repo"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

// overridesRequires reports whether a go.mod cannot select its clients with require directives, because it replaces them or
// requires brokerfault, which raises their versions.
func overridesRequires(f *modfile.File, clients []ModuleVersion) bool {
	replaced := func(r *modfile.Replace) bool { return OneOf(clients, r.Old.Path) }
	ours := func(r *modfile.Require) bool { return r.Mod.Path == pins.Harness }
	return slices.ContainsFunc(f.Replace, replaced) || slices.ContainsFunc(f.Require, ours)
}

// provideHarness points f's replace directive for brokerfault at the checkout that this command was built from, if the
// directive names a missing directory, as on a CI runner without the developer's clone. f is a copy of the go.mod in
// dir.
func provideHarness(f *modfile.File, dir string) {
	i := slices.IndexFunc(f.Replace, func(r *modfile.Replace) bool { return r.Old.Path == pins.Harness && r.New.Version == "" })
	if i < 0 {
		return
	}
	named, source := f.Replace[i].New.Path, repo.Clone(pins.Harness)
	if !filepath.IsAbs(named) {
		named = filepath.Join(dir, named)
	}
	if _, err := os.Stat(named); errors.Is(err, fs.ErrNotExist) && source != "" {
		_ = f.AddReplace(pins.Harness, "", source, "") // It never fails.
	}
}

// replace makes a go.mod replace each client with the requested version, regardless of the requirements.
func (m Module) replace(ctx context.Context, copied modCopy, clients []ModuleVersion) error {
	f, err := parse(copied.file)
	if err != nil {
		return err
	}
	if m.Shipped != nil {
		pins.DropDependencies(f)
	}
	for _, r := range f.Replace {
		if overrides(clients, r.Old.Path) {
			_ = f.DropReplace(r.Old.Path, r.Old.Version) // It never fails.
		}
	}
	// Write the file first. Otherwise any version would resolve to the old replacement.
	if err := write(copied.file, f); err != nil {
		return err
	}
	for _, c := range clients {
		to, err := copied.replacement(ctx, c)
		if err != nil {
			return err
		}
		_ = f.AddReplace(c.Module, "", to.Path, to.Version) // It never fails.
	}
	return write(copied.file, f)
}

// OneOf reports whether a module is one of the clients.
func OneOf(clients []ModuleVersion, module string) bool {
	return slices.ContainsFunc(clients, func(c ModuleVersion) bool { return c.Module == module })
}

func write(gomod string, f *modfile.File) error {
	f.Cleanup()
	text, err := f.Format()
	if err == nil {
		err = os.WriteFile(gomod, text, 0o600)
	}
	if err != nil {
		return fmt.Errorf("write the copy of go.mod: %w", err)
	}
	return nil
}

func parse(gomod string) (*modfile.File, error) {
	text, err := os.ReadFile(gomod)
	if err != nil {
		return nil, fmt.Errorf("read the copy of go.mod: %w", err)
	}
	f, err := modfile.Parse("go.mod", text, nil)
	if err != nil {
		return nil, fmt.Errorf("read the copy of go.mod: %w", err)
	}
	return f, nil
}
