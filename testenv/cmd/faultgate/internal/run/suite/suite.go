// Package suite lists and runs the cases with go test. Package gobuild selects the client versions, and the settings select
// the broker versions.
//
// A [Suite] is a module with cases. [Suite.List] finds the cases and returns a [Listing]. A [Runner] joins these two with the
// [Options] of a run. All are values that no method changes: a method whose name begins with With returns a copy.
package suite

import (
	"io"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/repo"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Suite is a module with cases, and how the go command works in it.
type Suite struct {
	// Dir is the module's directory; empty is the current one.
	Dir string
	// Packages are the packages to test, as the go command takes them.
	Packages []string
	// NameFilter is a substring of the wanted cases' names, if one is known. List then builds only the packages that may
	// have such a case. Empty matches any name.
	NameFilter string
	// Pinned are the client versions to build with, unless a run's [Set] overrides them.
	Pinned []ModuleVersion
	// Untidy makes the go command work on a copy of go.mod, which it may update.
	Untidy bool
	// Env holds additional environment variables, as KEY=VALUE.
	Env []string
	// Flags are additional go test flags.
	Flags []string
	// Grace is how long tests have to end after an interrupt. Zero means 20 s.
	Grace time.Duration
	// Stderr receives the go command's messages.
	Stderr io.Writer

	// builtin reports whether Dir has brokerfault's root module.
	builtin bool
	// hasOrdinary reports whether the suite comes from [Suite.WithOrdinaryTests].
	hasOrdinary bool
	// installed reports whether Dir is the checkout that the command was installed from, and not where it runs.
	installed bool
	// shipped and cache are shared by the copies of a suite, and are safe for concurrent use. They are nil unless the suite
	// comes from [Suite.WithService] and [Suite.WithBuildCache].
	shipped *gobuild.Shipped
	cache   *buildCache
}

// Builtin reports whether the suite has brokerfault's cases.
func (s Suite) Builtin() bool { return s.builtin }

// Module returns the suite's module, to be built with other versions.
func (s Suite) Module() gobuild.Module {
	return gobuild.Module{
		Dir: s.Dir, Stderr: s.Stderr,
		Packages: s.Packages,
		Tags:     extractFlags(s.Flags, "tags"),
		Untidy:   s.Untidy,
		Shipped:  s.shipped,
	}
}

// WithLocation returns the suite of brokerfault's cases at a location.
func (s Suite) WithLocation(at repo.Location) Suite {
	s.Dir = at.Dir
	s.builtin = at.Dir != ""
	s.installed = at.Installed
	return s
}

// WithDir returns the suite in another copy of its source.
func (s Suite) WithDir(dir string) Suite {
	s.Dir = dir
	return s
}

// withSourceOf returns the suite in the copy of its source that a set names, if it names one.
func (s Suite) withSourceOf(set Set) Suite {
	if set.Dir == "" {
		return s
	}
	return s.WithDir(set.Dir).WithUntidyModule()
}

// WithUntidyModule returns the suite with Untidy set, for a go.mod that may lack requirements.
func (s Suite) WithUntidyModule() Suite {
	s.Untidy = true
	return s
}

// WithoutMessages returns the suite that discards the go command's messages.
func (s Suite) WithoutMessages() Suite {
	s.Stderr = io.Discard
	return s
}

// WithEnv returns the suite with more environment variables.
func (s Suite) WithEnv(env ...string) Suite {
	s.Env = slices.Concat(s.Env, env)
	return s
}

// WithPinned returns the suite that pins the given clients. It keeps the earlier pins that they do not override.
func (s Suite) WithPinned(clients []ModuleVersion) Suite {
	s.Pinned = gobuild.WithPinned(clients, s.Pinned)
	return s
}

// WithRevision returns the suite that pins only the clients of a service's commit. It passes the commit to the tests in
// the environment variable [evidence.RevisionSetting].
func (s Suite) WithRevision(commit string, clients []ModuleVersion) Suite {
	s.Pinned = clients
	return s.WithEnv(evidence.RevisionSetting + "=" + commit)
}

// WithService returns the suite that is built with the versions and the directives of a service.
func (s Suite) WithService(versions gobuild.ServiceVersions, directives gobuild.ServiceDirectives) Suite {
	s.shipped = gobuild.NewShipped(versions, s.Packages, s.Stderr)
	s.shipped.FollowDirectives(directives)
	return s
}
