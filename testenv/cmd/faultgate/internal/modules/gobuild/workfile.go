package gobuild

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/mod/modfile"
	gomodule "golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
)

// workfile copies a go.work and its go.work.sum into dir, adds replace directives for the clients, and returns the
// environment that makes the go command use it. The go command does not accept -modfile in a workspace. flags is the
// current GOFLAGS.
func (m Module) workfile(ctx context.Context, dir, work, flags string, clients []ModuleVersion) ([]string, error) {
	text, err := os.ReadFile(work)
	if err != nil {
		return nil, fmt.Errorf("read the workspace: %w", err)
	}
	used := map[string]bool{}
	text, err = workspace.Relocate(work, text, func(d workspace.Directory) (string, error) {
		if d.Verb != "use" {
			return d.Path, nil
		}
		gomod, err := os.ReadFile(filepath.Join(d.Path, "go.mod"))
		if err != nil {
			return "", fmt.Errorf("read a module of the workspace: %w", err)
		}
		module := modfile.ModulePath(gomod)
		if OneOf(clients, module) {
			return "", nil // a release takes the place of the source
		}
		used[module] = true
		return d.Path, nil
	})
	if err != nil {
		return nil, err
	}
	f, err := modfile.ParseWork(work, text, nil)
	if err != nil {
		return nil, fmt.Errorf("read the workspace: %w", err)
	}
	releases, err := m.releases(ctx, filepath.Join(dir, "alone"), used, clients)
	if err != nil {
		return nil, err
	}
	for _, r := range f.Replace {
		if _, replaced := releases[r.Old.Path]; replaced {
			_ = f.DropReplace(r.Old.Path, r.Old.Version) // It never fails.
		}
	}
	for module, to := range releases {
		_ = f.AddReplace(module, "", to.Path, to.Version) // It never fails.
	}
	f.Cleanup()
	copied := filepath.Join(dir, "go.work")
	if err := os.WriteFile(copied, modfile.Format(f.Syntax), 0o600); err != nil {
		return nil, fmt.Errorf("write the copy of go.work: %w", err)
	}
	if err := copySum(work+".sum", copied+".sum"); err != nil {
		return nil, err
	}
	// Ignore any vendor directory, which has the workspace's original client.
	return []string{"GOFLAGS=" + strings.TrimSpace(flags+" -mod=readonly"), gocmd.InWorkspace(copied)}, nil
}

// releases resolves the clients' versions, and downgrades the modules that require a newer client. It uses a copy of
// the module's go.mod outside the workspace and without the workspace's modules, which may be unpublished.
func (m Module) releases(ctx context.Context, dir string, used map[string]bool, clients []ModuleVersion,
) (map[string]gomodule.Version, error) {
	gomod, err := m.Run(ctx, "env", "GOMOD")
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(gomod)
	if err != nil {
		return nil, fmt.Errorf("read the suite's go.mod: %w", err)
	}
	text, err = workspace.Relocate(gomod, text, func(d workspace.Directory) (string, error) { return d.Path, nil })
	if err != nil {
		return nil, err
	}
	copied := modCopy{gocmd.Runner{Dir: dir, Stderr: m.Stderr}, filepath.Join(dir, "go.mod")}
	if err := cmp.Or(os.Mkdir(dir, 0o700), os.WriteFile(copied.file, text, 0o600)); err != nil {
		return nil, fmt.Errorf("copy the suite's go.mod: %w", err)
	}
	f, err := parse(copied.file)
	if err != nil {
		return nil, err
	}
	for _, r := range f.Replace {
		if used[r.Old.Path] || OneOf(clients, r.Old.Path) {
			_ = f.DropReplace(r.Old.Path, r.Old.Version) // It never fails.
		}
	}
	selected, err := m.selected(ctx, f, used)
	if err != nil {
		return nil, err
	}
	for _, r := range f.Require {
		if version := selected[r.Mod.Path]; version != "" {
			_ = f.AddRequire(r.Mod.Path, version) // Neither of these fails.
		} else {
			_ = f.DropRequire(r.Mod.Path)
		}
	}
	if err := write(copied.file, f); err != nil {
		return nil, err
	}
	releases := map[string]gomodule.Version{}
	for _, c := range clients {
		if releases[c.Module], err = copied.replacement(ctx, c); err != nil {
			return nil, err
		}
	}
	if overridesRequires(f, clients) {
		return releases, nil
	}
	required, _ := splitByDirective(clients, false)
	if err := copied.require(ctx, required); err != nil {
		return nil, err
	}
	if f, err = parse(copied.file); err != nil {
		return nil, err
	}
	for _, r := range f.Require {
		if was := selected[r.Mod.Path]; semver.Compare(r.Mod.Version, was) < 0 && !OneOf(clients, r.Mod.Path) {
			releases[r.Mod.Path] = r.Mod
		}
	}
	return releases, nil
}

// selected returns the workspace's versions of a go.mod's requirements, excluding the workspace's own modules.
func (m Module) selected(ctx context.Context, f *modfile.File, used map[string]bool) (map[string]string, error) {
	list := []string{"list", "-mod=readonly", "-m", "-f", "{{.Path}} {{.Version}}"}
	withoutModules := len(list)
	for _, r := range f.Require {
		if !used[r.Mod.Path] {
			list = append(list, r.Mod.Path)
		}
	}
	selected := map[string]string{}
	if len(list) == withoutModules {
		return selected, nil
	}
	text, err := m.Run(ctx, list...)
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(text) {
		module, version, _ := strings.Cut(strings.TrimSpace(line), " ")
		selected[module] = version
	}
	return selected, nil
}
