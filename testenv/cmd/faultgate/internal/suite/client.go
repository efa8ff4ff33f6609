package suite

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"
	gomodule "golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// Client says which code to build for a client module, or for one of its submodules (see [Parts]).
type Client struct {
	Module string
	// Version is a version of the module, FORK@VERSION, or an absolute directory.
	Version string
	// Label is shown in reports instead of a temporary directory. It defaults to Version.
	Label string `json:",omitempty"`

	// isDependency marks one of a set's Dependencies.
	isDependency bool
	// isResolved means that the go command reported Version, so it needs no lookup.
	isResolved bool
}

func (c Client) isDirectory() bool { return filepath.IsAbs(c.Version) }

// isUpstream reports whether the code is a version of the module itself.
func (c Client) isUpstream() bool { return !c.isDirectory() && !strings.Contains(c.Version, "@") }

func (c Client) flag() string { return c.Module + "=" + c.Version }

func (c Client) shown() string { return cmp.Or(c.Label, c.Version) }

// query returns the argument with which the go command finds a release or a fork.
func (c Client) query() string {
	if c.isUpstream() {
		return c.Module + "@" + c.Version
	}
	return c.Version
}

// Dependency converts the client to a [pins.Dependency], for pinning in the go.mod of the tests.
func (c Client) Dependency() pins.Dependency {
	if c.isDirectory() {
		return pins.Dependency{Module: c.Module, Source: pins.Source{Dir: c.Version}}
	}
	from, version, _ := strings.Cut(c.query(), "@")
	return pins.Dependency{Module: c.Module, Source: pins.Release(c.Module, from, version)}
}

// parseSource validates one version of --client, and makes a directory absolute.
func parseSource(module, source string) (string, error) {
	if fork, version, is := strings.Cut(source, "@"); is && !modfile.IsDirectoryPath(source) {
		if gomodule.CheckPath(fork) != nil || version == "" {
			return "", fmt.Errorf("invalid fork %q: want MODULE@VERSION", source)
		}
		if fork == module {
			return version, nil
		}
		return source, nil
	}
	if !modfile.IsDirectoryPath(source) {
		if strings.Count(source, ".") > 1 && semver.IsValid("v"+source) {
			return "", fmt.Errorf("a Go module's version begins with v: v%s", source)
		}
		return source, nil
	}
	text, err := os.ReadFile(filepath.Join(source, "go.mod"))
	if err != nil {
		return "", fmt.Errorf("the directory is not a module: %w", err)
	}
	// A fork may have any path, but another library is a mistake.
	declared := modfile.ModulePath(text)
	if lib, known := library.Of(declared); known && lib.Module != library.Current(module) {
		return "", fmt.Errorf("the directory has the module %s", declared)
	}
	return filepath.Abs(source)
}

// replacement returns the right-hand side of the replace directive for a client.
func (s *Suite) replacement(ctx context.Context, gomod string, c Client) (gomodule.Version, error) {
	if c.isDirectory() {
		return gomodule.Version{Path: c.Version}, nil
	}
	module, version, _ := strings.Cut(c.query(), "@")
	if c.isResolved {
		return gomodule.Version{Path: module, Version: version}, nil
	}
	version, err := s.goCommand(ctx, "list", "-mod=mod", "-modfile="+gomod, "-m", "-f", "{{.Version}}", c.query())
	if err != nil {
		return gomodule.Version{}, fmt.Errorf("find %s %s: %w", c.Module, c.Version, err)
	}
	return gomodule.Version{Path: module, Version: version}, nil
}

// carries reports whether one of the clients uses a module for its encoding or transport (see [library.Library]).
func carries(module string, clients []Client) bool {
	return slices.ContainsFunc(clients, func(c Client) bool {
		lib, _ := library.Of(c.Module)
		return slices.Contains(lib.Carriers, module)
	})
}

// overrides reports whether the clients cancel a module's pinned version: the module is one of them, or one of their
// carriers. A carrier that was pinned for one version of a client may not compile with another.
func overrides(clients []Client, module string) bool {
	return oneOf(clients, module) || carries(module, clients)
}

func (s *Suite) withPinned(clients []Client) []Client {
	rest := slices.DeleteFunc(slices.Clone(s.Pinned), func(c Client) bool { return overrides(clients, c.Module) })
	return slices.Concat(clients, rest)
}

// Pin adds clients to Pinned, replacing their other versions.
func (s *Suite) Pin(clients []Client) { s.Pinned = s.withPinned(clients) }

// Parts maps each client to the modules below its path that it imports, such as pkg/kmsg of franz-go. They are released
// separately, and a service can upgrade them alone.
type Parts map[string][]string

// With returns the clients followed by their parts.
func (p Parts) With(clients []string) []string {
	all := slices.Clone(clients)
	for _, client := range clients {
		all = append(all, p[client]...)
	}
	return all
}

// WithCarriers returns a copy that also lists the encoding and transport modules of each known library.
func (p Parts) WithCarriers() Parts {
	all := Parts{}
	for client, parts := range p {
		all[client] = slices.Clone(parts)
	}
	for _, lib := range library.All {
		all[lib.Module] = seq.Set(all[lib.Module], lib.Carriers)
	}
	return all
}

func (src *source) parts() Parts {
	all := Parts{}
	for _, p := range src.imported {
		client := p.Module.Path
		for _, path := range p.Imports {
			m := src.imported[path].Module
			if client != "" && m.Path != client && pins.Within(m.Path, client) {
				all[client] = seq.Set(all[client], []string{m.Path})
			}
		}
	}
	return all
}
