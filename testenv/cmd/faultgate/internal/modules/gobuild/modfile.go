// Package gobuild prepares a module to be built with given versions of its clients and of their dependencies. It selects them
// in a copy of go.mod or go.work, so that the checkout is not modified.
package gobuild

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/directory"
)

// Module is a Go module with tests.
type Module struct {
	gocmd.Runner
	// Packages are the packages to test, and Tags the -tags flags to load them with.
	Packages, Tags []string
	// Untidy makes the go command work on a copy of go.mod, which it may update.
	Untidy bool
	// Shipped, if it is not nil, selects a service's versions of the clients' dependencies.
	Shipped *Shipped
}

// BuildDir returns the environment that gives go test and its tests a dedicated temporary directory, because they leave
// their files behind if they are killed. The name is short because tests may create sockets there, whose path length is
// limited.
func (m Module) BuildDir(ctx context.Context) (env []string, remove func(), err error) {
	dir, remove, err := supervisor.TempDir(directory.Build(m.TmpDir(ctx)).Path, "fg")
	if err != nil {
		return nil, nil, err
	}
	return []string{"GOTMPDIR=" + dir}, remove, nil
}

// modCopy is a copy of a module's go.mod, and the go command that edits it.
type modCopy struct {
	gocmd.Runner
	file string
}

// list returns a field of the module that a query selects.
func (mod modCopy) list(ctx context.Context, field, query string) (string, error) {
	return mod.Run(ctx, "list", "-mod=mod", "-modfile="+mod.file, "-m", "-f", "{{."+field+"}}", query)
}

// Selection is a choice of client versions.
type Selection struct {
	// Env is the environment in which the go command uses those versions.
	Env []string
	// modfile is the copy of go.mod that Env selects, or empty. goflags is then the user's own value of GOFLAGS.
	modfile, goflags string
}

// WithClients selects these client versions. done removes the temporary files.
func (m Module) WithClients(ctx context.Context, clients []ModuleVersion) (s Selection, done func(), err error) {
	work, err := m.Workspace()
	if err != nil {
		return Selection{}, nil, err
	}
	if len(clients) == 0 && (!m.Untidy || work != "") {
		return Selection{Env: []string{gocmd.InWorkspace(work)}}, func() {}, nil
	}
	flags, err := m.Run(ctx, "env", "GOFLAGS")
	if err != nil {
		return Selection{}, nil, err
	}
	dir, done, err := supervisor.TempDir("", "faultgate-")
	if err != nil {
		return Selection{}, nil, err
	}
	if work != "" {
		s.Env, err = m.workfile(ctx, dir, work, flags, clients)
	} else {
		s = Selection{modfile: filepath.Join(dir, "go.mod"), goflags: flags}
		s.Env, err = m.modfile(ctx, s.modfile, flags, clients)
	}
	if err != nil {
		done()
		return Selection{}, nil, err
	}
	return s, done, nil
}

// modfile writes a copy of go.mod, with go.sum beside it, and selects the clients there. It returns the environment that makes the go
// command use the copy, even if a test runs it. flags is the current GOFLAGS. The checkout is not modified.
func (m Module) modfile(ctx context.Context, to, flags string, clients []ModuleVersion) ([]string, error) {
	gomod, err := m.GoMod(ctx, "another client version needs a go.mod here or above")
	if err != nil {
		return nil, err
	}
	f, err := parse(gomod)
	if err != nil {
		return nil, err
	}
	root := filepath.Dir(gomod)
	provideHarness(f, root)
	ofService, err := m.Shipped.directivesFor(ctx, root)
	if err != nil {
		return nil, err
	}
	ofService.setGodebug(f)
	copied := modCopy{m.Runner, to}
	sum := filepath.Join(filepath.Dir(to), "go.sum")
	if err := cmp.Or(write(copied.file, f), copySum(filepath.Join(root, "go.sum"), sum)); err != nil {
		return nil, err
	}
	withoutDependencies := slices.DeleteFunc(slices.Clone(clients), func(c ModuleVersion) bool { return c.isDependency })
	replaceAll := overridesRequires(f, withoutDependencies) || m.Untidy // The service of a tests module requires its own versions.
	required, replaced := splitByDirective(clients, replaceAll)
	if !replaceAll {
		if err := copied.require(ctx, slices.Concat(required, copied.partsOfForks(ctx, clients))); err != nil {
			return nil, err
		}
	}
	replaced = append(replaced, ofService.replacementsBesides(clients)...)
	if err := m.replace(ctx, copied, replaced); err != nil {
		return nil, err
	}
	// Use -mod=mod, because another client version may need new checksums. The go command may then also select a newer
	// release if this one lacks a package, and prints a message. The build reports packages that cannot be loaded.
	if err := m.complete(ctx, copied.file); err != nil {
		return nil, err
	}
	const tooOld = "because the requested release lacks a package that the tests import, and so is too old for the cases"
	if err := copied.hasVersions(ctx, required, tooOld); err != nil {
		return nil, err
	}
	return []string{"GOFLAGS=" + strings.TrimSpace(flags+" -mod=mod "+quoted("-modfile="+copied.file)), gocmd.InWorkspace("")}, nil
}

// splitByDirective returns the clients that a go.mod can require, and those that it has to replace: all, if replaceAll is
// set. A transport such as gRPC is replaced, and so is a dependency: requiring an older one would downgrade every
// module that uses it.
func splitByDirective(clients []ModuleVersion, replaceAll bool) (required, replaced []ModuleVersion) {
	for _, c := range clients {
		transport := !IsBrokerClient(c.Module) &&
			slices.ContainsFunc(library.All, func(l library.Library) bool { return slices.Contains(l.Carriers, c.Module) })
		if replaceAll || transport || c.isDependency || !c.isUpstream() {
			replaced = append(replaced, c)
		} else {
			required = append(required, c)
		}
	}
	return required, replaced
}

// partsOfForks returns the versions of submodules, such as kmsg, that the go.mod of a client's fork or directory
// requires, unless they are among the clients. Requiring them downgrades add-ons such as kadm to releases that compile
// with an old fork. A go.mod that cannot be read is left to the build.
func (mod modCopy) partsOfForks(ctx context.Context, clients []ModuleVersion) []ModuleVersion {
	var parts []ModuleVersion
	for _, c := range clients {
		if c.isUpstream() {
			continue
		}
		file := filepath.Join(c.Version, "go.mod")
		if !c.IsDirectory() {
			file, _ = mod.list(ctx, "GoMod", c.query())
		}
		f, err := parse(file)
		if err != nil {
			continue
		}
		for _, r := range f.Require {
			if pins.Within(r.Mod.Path, c.Module) && carries(r.Mod.Path, clients) && !OneOf(clients, r.Mod.Path) {
				parts = append(parts, ModuleVersion{Module: r.Mod.Path, Version: r.Mod.Version})
			}
		}
	}
	return parts
}

// quoted quotes a flag for GOFLAGS, which is split at spaces.
func quoted(flag string) string {
	switch {
	case !strings.ContainsAny(flag, " \t"):
		return flag
	case strings.Contains(flag, "'"):
		return `"` + flag + `"`
	}
	return "'" + flag + "'"
}

// require makes a go.mod require the clients. It also downgrades modules that need newer versions, such as a client's
// add-ons.
func (mod modCopy) require(ctx context.Context, clients []ModuleVersion) error {
	if len(clients) == 0 {
		return nil
	}
	get := append([]string{"get", "-modfile=" + mod.file}, seq.Map(clients, ModuleVersion.query)...)
	// The go command reports its edits of the copy, such as "go: downgraded" for the base of an upgrade. They would
	// read as changes of the user's module, so its output is shown only if it fails.
	var output bytes.Buffer
	quiet := gocmd.Runner{Dir: mod.Dir, Stderr: &output}
	if _, err := quiet.Run(ctx, get...); err != nil {
		if mod.Stderr != nil {
			_, _ = output.WriteTo(mod.Stderr)
		}
		return err
	}
	return mod.hasVersions(ctx, clients, "because of the requirements of other modules")
}

// hasVersions returns an error unless a go.mod selects the requested versions.
func (mod modCopy) hasVersions(ctx context.Context, clients []ModuleVersion, reason string) error {
	for _, c := range clients {
		got, err := mod.list(ctx, "Version", c.Module)
		if err != nil {
			return err
		}
		if strings.HasPrefix(c.Version, "v") && got != c.Version {
			return fmt.Errorf("%s %s was requested, but the go command selected %s %s", c.Module, c.Version, got, reason)
		}
	}
	return nil
}

func copySum(from, to string) error {
	text, err := os.ReadFile(from)
	if err == nil {
		err = os.WriteFile(to, text, 0o644)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("copy a module file: %w", err)
	}
	return nil
}
