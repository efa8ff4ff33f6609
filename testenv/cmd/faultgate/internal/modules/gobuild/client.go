package gobuild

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

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// ModuleVersion says which code to build for a module: a client, one of its submodules (see [Parts]), or a dependency.
type ModuleVersion struct {
	Module string
	// Version is a version of the module, FORK@VERSION, or an absolute directory.
	Version string
	// Label is shown in reports instead of a temporary directory. It defaults to Version.
	Label string `json:",omitempty"`

	// isDependency marks a module that the clients import.
	isDependency bool
	// isResolved means that the go command reported Version, so it needs no lookup.
	isResolved bool
}

// IsDirectory reports whether the code is in a directory.
func (c ModuleVersion) IsDirectory() bool { return filepath.IsAbs(c.Version) }

// isUpstream reports whether the code is a version of the module itself.
func (c ModuleVersion) isUpstream() bool {
	return !c.IsDirectory() && !strings.Contains(c.Version, "@")
}

// Flag returns the client as a value of --client.
func (c ModuleVersion) Flag() string { return c.Module + "=" + c.Version }

// Shown returns the version for reports.
func (c ModuleVersion) Shown() string { return cmp.Or(c.Label, c.Version) }

// query returns the argument with which the go command finds a release or a fork.
func (c ModuleVersion) query() string {
	if c.isUpstream() {
		return c.Module + "@" + c.Version
	}
	return c.Version
}

// Dependency converts the client to a [pins.Dependency], for pinning in the go.mod of the tests.
func (c ModuleVersion) Dependency() pins.Dependency {
	if c.IsDirectory() {
		return pins.Dependency{Module: c.Module, Source: pins.Source{Dir: c.Version}}
	}
	from, version, _ := strings.Cut(c.query(), "@")
	return pins.Dependency{Module: c.Module, Source: pins.Release(c.Module, from, version)}
}

// ParseSource validates one version of --client, and makes a directory absolute.
func ParseSource(module, source string) (string, error) {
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
func (mod modCopy) replacement(ctx context.Context, c ModuleVersion) (gomodule.Version, error) {
	if c.IsDirectory() {
		return gomodule.Version{Path: c.Version}, nil
	}
	module, version, _ := strings.Cut(c.query(), "@")
	if c.isResolved {
		return gomodule.Version{Path: module, Version: version}, nil
	}
	version, err := mod.list(ctx, "Version", c.query())
	if err != nil {
		return gomodule.Version{}, fmt.Errorf("find %s %s: %w", c.Module, c.Version, err)
	}
	return gomodule.Version{Path: module, Version: version}, nil
}

// carries reports whether one of the clients uses a module for its encoding or transport (see [library.Library]).
func carries(module string, clients []ModuleVersion) bool {
	return slices.ContainsFunc(clients, func(c ModuleVersion) bool {
		lib, _ := library.Of(c.Module)
		return slices.Contains(lib.Carriers, module)
	})
}

// overrides reports whether the clients cancel a module's pinned version: the module is one of them, or one of their
// carriers. A carrier that was pinned for one version of a client may not compile with another.
func overrides(clients []ModuleVersion, module string) bool {
	return OneOf(clients, module) || carries(module, clients)
}

// WithPinned returns the clients, followed by the pinned versions that they do not override.
func WithPinned(clients, pinned []ModuleVersion) []ModuleVersion {
	return slices.Concat(clients, seq.Filter(pinned, func(c ModuleVersion) bool { return !overrides(clients, c.Module) }))
}

// WithDependencies returns the clients, followed by versions of other modules that they import.
func WithDependencies(clients, dependencies []ModuleVersion) []ModuleVersion {
	all := slices.Clone(clients)
	for _, d := range dependencies {
		if !OneOf(all, d.Module) {
			d.isDependency = true
			all = append(all, d)
		}
	}
	return all
}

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

// notClients are modules that have a broker in their path, but only manage clusters or start them for tests.
const notClients = "github.com/aws/aws-sdk-go-v2,cloud.google.com,github.com/Azure/azure-sdk-for-go,github.com/alibabacloud-go," +
	"github.com/tencentcloud/tencentcloud-sdk-go,github.com/confluentinc/ccloud-sdk-go-v2,github.com/pulumi,github.com/testcontainers"

// IsBrokerClient reports whether a module's path suggests a broker client or a wrapper of one.
func IsBrokerClient(module string) bool {
	return !gomodule.MatchPrefixPatterns(notClients, module) &&
		slices.ContainsFunc(library.All, func(l library.Library) bool { return evidence.SpeaksTo(module, l.Broker) })
}

// Paths returns the clients' module paths.
func Paths(clients []ModuleVersion) []string {
	return seq.Map(clients, func(c ModuleVersion) string { return c.Module })
}
