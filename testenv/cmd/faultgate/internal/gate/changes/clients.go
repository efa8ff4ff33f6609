package changes

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	gomodule "golang.org/x/mod/module"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/audit/ignore"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

type dependency struct {
	module string
	buildlist.Version
	// service is the directory of the service that has this version, or is empty.
	service string
}

// build is a client module on the base or the head, followed by the submodules that it imports (see [gobuild.Parts]). It
// is empty if that side does not have the client.
type build []dependency

func (b build) same(other build) bool {
	return slices.EqualFunc(b, other, func(x, y dependency) bool { return x.module == y.module && x.Same(y.Version) })
}

func (b build) err() error {
	return seq.Find(b, func(d dependency) bool { return d.Err != nil }).Err
}

// clients converts the build to [suite.ModuleVersion] values. Directories keep their paths in the working tree.
func (b build) clients() []suite.ModuleVersion {
	return seq.Map(b, func(d dependency) suite.ModuleVersion {
		return suite.ModuleVersion{Module: d.module, Version: cmp.Or(d.Release, d.Source, "unknown")}
	})
}

// version returns the client's release, fork or directory. It is empty if b is.
func (b build) version() string {
	if len(b) == 0 {
		return ""
	}
	return b.clients()[0].Version
}

// clientChange pairs a client's build on the base with its build on the head. They may be equal.
type clientChange struct{ base, head build }

// module returns the client's path on the head, or on the base if the head does not have it.
func (ch clientChange) module() string { return slices.Concat(ch.head, ch.base)[0].module }

func (ch clientChange) differs() bool { return !ch.base.same(ch.head) }

// inPlace reports whether both sides take the client from one directory of the working tree.
func (ch clientChange) inPlace() bool {
	return len(ch.base) > 0 && len(ch.head) > 0 && ch.head[0].IsDirectory() && ch.base[0].Source == ch.head[0].Source
}

func (ch clientChange) untested(reason string) gate.Untested {
	shown := func(b build) string {
		if len(b) == 0 {
			return "none"
		}
		return strings.TrimPrefix(suite.Set{Clients: b.clients()}.String(), ch.module()+" ")
	}
	return gate.Untested{Module: ch.module(), Base: shown(ch.base), Head: shown(ch.head), Reason: reason}
}

func (ch clientChange) note(reason string) string {
	u := ch.untested(reason)
	return fmt.Sprintf("%s is not compared (%s, %s): %s", u.Module, u.Base, u.Head, reason)
}

// ignoreFlag returns the flag that accepts the head's version of the client, and no later one.
func (ch clientChange) ignoreFlag() string {
	return ignore.Flag(ignore.At(ch.module(), ch.head.version()))
}

func (ch clientChange) oneAtATime() string {
	return "compare one at a time, and leave this one out with " + ch.ignoreFlag()
}

// family returns a client's current module path without its major version.
func family(module string) string {
	prefix, _, _ := gomodule.SplitPathVersion(library.Current(module))
	return prefix
}

// pairClients returns each client that a side has. A client that moved to another module path is paired with its former
// path.
func pairClients(clients []string, parts gobuild.Parts, base, head map[string]buildlist.Version) []clientChange {
	buildOf := func(side map[string]buildlist.Version, client string) build {
		if _, has := side[client]; !has {
			return nil
		}
		var b build
		for _, module := range parts.With([]string{client}) {
			if v, has := side[module]; has {
				b = append(b, dependency{module: module, Version: v})
			}
		}
		return b
	}
	var all []clientChange
	paired := map[string]bool{}
	for _, client := range clients {
		ch := clientChange{buildOf(base, client), buildOf(head, client)}
		if ch.head == nil {
			continue
		}
		paired[client] = true
		for _, former := range clients {
			if ch.base == nil && family(former) == family(client) {
				ch.base = buildOf(base, former)
				paired[former] = true
			}
		}
		all = append(all, ch)
	}
	for _, client := range clients {
		if b := buildOf(base, client); b != nil && !paired[client] {
			all = append(all, clientChange{base: b})
		}
	}
	return all
}

// ownerOf returns the client whose repository has a module, as franz-go has pkg/kadm, or "".
func ownerOf(module string, clients []string) string {
	return seq.Find(clients, func(client string) bool { return pins.Within(module, client) && family(module) != family(client) })
}

// releaseOf returns the release of a client on one side, or the release that its fork or directory replaces. It is
// empty if that is unknown, which only affects the order of the tests.
func (sc *Scope) releaseOf(ctx context.Context, side *buildlist.Module, d dependency) string {
	if d.Release != "" {
		return d.Release
	}
	var required, dir string
	for _, service := range sc.serviceDirs {
		if m, _ := side.In(ctx, side.Counterpart(sc.Head, service)); m != nil {
			required = cmp.Or(required, m.Required(d.module))
		}
	}
	if d.IsDirectory() {
		dir = d.Source
	}
	return built.ReplacedRelease(cmp.Or(required, side.Required(d.module)), dir)
}

func (sc *Scope) forksOf(ctx context.Context, side *buildlist.Module, of func(clientChange) build) map[string]string {
	forks := map[string]string{}
	for _, ch := range sc.changed {
		if b := of(ch); len(b) > 0 && b[0].Release == "" {
			forks[b[0].module] = sc.releaseOf(ctx, side, b[0])
		}
	}
	return forks
}
