package pins

import (
	"cmp"
	"context"
	"fmt"
	"go/version"
	"path/filepath"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"
	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/directory"
)

// Dependency is a module and the release, fork or directory that it is built from.
type Dependency struct {
	Module string
	Source Source
}

// Pin edits the tests module's go.mod so that it imports a service's packages and builds with the service's version
// of a client library.
func (m *Module) Pin(ctx context.Context, s *Module, client string) error {
	if err := s.complete(ctx); err != nil {
		return err
	}
	for _, d := range s.pins(client) {
		if d.Module == m.Path || slices.ContainsFunc(m.peers, func(peer *Module) bool { return peer.Path == d.Module }) {
			continue // The workspace provides it.
		}
		m.replace(d)
		if d.Module == s.Path && !m.dependsOn(s) {
			_, major, _ := module.SplitPathVersion(s.Path)
			_ = m.file.AddRequire(s.Path, cmp.Or(module.PathMajorPrefix(major), "v0")+".0.0") // It never fails.
		}
	}
	return m.save()
}

// RequireHarness makes the module take brokerfault from a release, a fork or a directory, and declare its tool if the
// requirement is new. For a directory, commit is the pseudo-version that the requirement records, or empty.
func (m *Module) RequireHarness(from Source, commit string) error {
	if !m.HasHarness() {
		_ = m.file.AddTool(Launcher) // None of these edits fails.
	}
	for _, r := range m.file.Replace {
		if r.Old.Path == Harness {
			_ = m.file.DropReplace(Harness, r.Old.Version)
		}
	}
	m.file.Cleanup()
	if to := cmp.Or(from.Fork, from.Dir); to != "" {
		_ = m.file.AddRequire(Harness, cmp.Or(commit, "v0.0.0"))
		_ = m.file.AddReplace(Harness, "", to, from.Version)
	} else {
		_ = m.file.AddRequire(Harness, from.Version)
	}
	return m.save()
}

// RaiseGoLine raises the module's go line to those of brokerfault and of the services. An older go command selects its
// toolchain by that line, and only go get and go mod tidy also switch for a requirement. It does nothing in a workspace,
// whose go.work selects the toolchain.
func (m *Module) RaiseGoLine(services []*Module) error {
	needed := gocmd.OldestGo
	for _, s := range services {
		if s.compareGoLine(needed) > 0 {
			needed = s.file.Go.Version
		}
	}
	if m.InWorkspace() || m.compareGoLine(needed) >= 0 {
		return nil
	}
	if err := m.file.AddGoStmt(needed); err != nil {
		return err
	}
	return m.save()
}

// compareGoLine compares the module's go line with a version such as 1.27.0. A missing line is lower than any version.
func (m *Module) compareGoLine(other string) int {
	if m.file.Go == nil {
		return -1
	}
	return version.Compare("go"+m.file.Go.Version, "go"+other)
}

// Directives returns the module's godebug and replace directives and its requirement of brokerfault, as lines of go.mod.
func (m *Module) Directives() []string {
	var lines []string
	if required := m.required(Harness); required != "" && required != "v0.0.0" {
		lines = append(lines, "require "+Harness+" "+required)
	}
	for _, g := range m.file.Godebug {
		lines = append(lines, "godebug "+g.Key+"="+g.Value)
	}
	words := func(v module.Version) string { return strings.TrimSpace(modfile.AutoQuote(v.Path) + " " + v.Version) }
	for _, r := range m.file.Replace {
		lines = append(lines, "replace "+words(r.Old)+" => "+words(r.New))
	}
	return lines
}

func (m *Module) replace(d Dependency) {
	to := m.target(d)
	_ = m.file.AddReplace(d.Module, "", to.Path, to.Version) // It never fails.
}

func (m *Module) save() error {
	m.file.Cleanup()
	return directory.ReplaceFile(m.file.Syntax.Name, modfile.Format(m.file.Syntax), 0o644)
}

// PinnedClients returns the client libraries that the module replaces.
func (m *Module) PinnedClients() []string {
	return slices.DeleteFunc(library.Paths(), func(client string) bool {
		return !slices.ContainsFunc(m.file.Replace, func(r *modfile.Replace) bool { return r.Old.Path == client })
	})
}

// InWorkspace reports whether the module is built in a workspace.
func (m *Module) InWorkspace() bool { return m.work != nil }

// Follow is [Module.Pin] for several services and clients. It returns an error if the services disagree on a client.
func (m *Module) Follow(ctx context.Context, services []*Module, clients []string) error {
	m.dropStaleReplacements(services)
	owners := map[string]*Module{}
	for _, s := range services {
		for _, client := range append([]string{""}, clients...) { // The service's own replacements need no client.
			if owner := owners[client]; owner == nil && s.Source(client) != (Source{}) {
				owners[client] = s
			} else if owner != nil && s.Source(client) != (Source{}) && !owner.Source(client).Same(s.Source(client)) {
				return fmt.Errorf("%s and %s have different versions of %s; give each service a tests module", owner.Path, s.Path, client)
			}
			if err := m.Pin(ctx, s, client); err != nil {
				return err
			}
		}
	}
	return nil
}

// pins returns the service itself, its versions of a client's modules, and the replacements that its packages need to
// build. The tests module must repeat those, because replace directives apply only in the main module.
func (m *Module) pins(client string) []Dependency {
	pins := []Dependency{{m.Path, Source{Dir: m.Dir}}}
	paths := m.requirements()
	for _, peer := range m.peers {
		pins = append(pins, Dependency{peer.Path, Source{Dir: peer.Dir}})
		paths = append(paths, peer.requirements()...)
	}
	slices.Sort(paths)
	for _, path := range paths {
		source := m.Source(path)
		ofClient := m.PathOf(client) == client && PartOf(path, client)
		hasNoVersion := m.required(path) == "v0.0.0" || module.IsZeroPseudoVersion(m.required(path))
		unpublished := source.Dir != "" || source.Fork != "" || hasNoVersion
		if (ofClient || unpublished) && !slices.ContainsFunc(pins, func(d Dependency) bool { return d.Module == path }) {
			pins = append(pins, Dependency{path, source})
		}
	}
	return slices.DeleteFunc(pins, func(d Dependency) bool { return IsBrokerfault(d.Module) })
}

// target returns the right side of the tests module's replace directive for a dependency.
func (m *Module) target(d Dependency) module.Version {
	if d.Source.Dir == "" {
		return module.Version{Path: cmp.Or(d.Source.Fork, d.Module), Version: d.Source.Version}
	}
	rel, err := filepath.Rel(m.Dir, d.Source.Dir)
	switch {
	case err != nil:
		rel = d.Source.Dir
	case !modfile.IsDirectoryPath(rel):
		rel = "./" + rel
	}
	return module.Version{Path: filepath.ToSlash(rel)}
}

// pinCommand returns a shell command that pins dependencies in the tests module, from any directory. It has one step
// on each line, and still works in a report, which joins the lines.
func (m *Module) pinCommand(pins []Dependency) string {
	steps := []string{"cd " + shellescape.Quote(m.Dir)}
	for _, d := range pins {
		steps = append(steps, "go mod edit "+shellescape.Quote("-replace="+d.Module+"="+m.target(d).String()))
	}
	return "(" + strings.Join(append(steps, m.UpdateCommands("./...")...), " &&\n   ") + ")"
}

// SetUpCommands returns the shell commands that prevent the go command from applying the service's go.work or vendor
// directory to the tests module.
func (m *Module) SetUpCommands(ctx context.Context) []string {
	out, _ := gocmd.Output(gocmd.Command(ctx, m.Dir, nil, "env", "GOWORK", "GOFLAGS")) // The next go command reports the error.
	work, flags, _ := strings.Cut(out, "\n")
	var commands []string
	if filepath.IsAbs(work) && !m.InWorkspace() {
		commands = append(commands, "export GOWORK=off    # in your go.work, this module would change the service's versions")
	}
	if strings.Contains(flags, "-mod=vendor") && !m.InWorkspace() && !exists(m.Dir, "vendor") {
		commands = append(commands, "go mod vendor    # GOFLAGS has -mod=vendor")
	}
	return commands
}

// UpdateCommands returns the shell commands that bring checksums and the vendor directory up to date for packages
// after an edit of go.mod.
func (m *Module) UpdateCommands(packages string) []string {
	if m.work != nil { // The go command updates go.work.sum by itself.
		if exists(filepath.Dir(m.work.Syntax.Name), "vendor/modules.txt") {
			return []string{"go work vendor"}
		}
		return nil
	}
	commands := []string{"go get -t " + shellescape.Quote(packages)}
	if m.IsVendored() {
		commands = append(commands, "go mod vendor")
	}
	return commands
}
