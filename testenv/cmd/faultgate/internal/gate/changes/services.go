package changes

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// servicesOf returns the directories of the services that a module tests. The services' versions are compared, because
// testenv's requirements raise the module's own. It returns nil for a module that is a service itself.
func servicesOf(m *buildlist.Module, own bool) ([]string, error) {
	if !m.InPlace() || !own && !slices.Contains(m.Requires(), pins.Harness) {
		return nil, nil
	}
	tests, err := pins.Load(m.Dir())
	if err != nil || tests.HasProductionCode() {
		return nil, err
	}
	services, err := tests.Services()
	return seq.Map(services, func(s *pins.Module) string { return s.Dir }), err
}

// changesIn returns the broker clients of one module on both sides. base is nil if only the head has it.
func changesIn(ctx context.Context, own bool, tested []string, parts gobuild.Parts, base, head *buildlist.Module) ([]clientChange, error) {
	known := slices.Concat(tested, library.Paths())
	required := head.Requires()
	if base != nil {
		required = append(required, base.Requires()...)
	}
	clients, parts := slices.Clone(known), parts.WithCarriers()
	for _, module := range seq.Set(required) {
		switch owner := ownerOf(module, known); {
		case slices.Contains(parts[owner], module), pins.IsBrokerfault(module):
		case own && slices.Contains(library.Paths(), owner): // A wrapper may be built on it.
			parts[owner] = append(parts[owner], module)
		case gobuild.IsBrokerClient(module), slices.ContainsFunc(known, func(c string) bool { return family(c) == family(module) }):
			clients = append(clients, module)
		}
	}
	clients = seq.Set(clients)
	after, err := head.Versions(ctx, parts.With(clients))
	var before map[string]buildlist.Version
	if base != nil && err == nil {
		before, err = base.Versions(ctx, parts.With(clients))
	}
	return pairClients(clients, parts, before, after), err
}

// pairServices returns the services in dirs that the head has. A service's base is nil if base is nil or lacks the
// service.
func pairServices(ctx context.Context, dirs []string, base, head *buildlist.Module) (all []service, err error) {
	for _, dir := range dirs {
		var s service
		if s.head, err = head.In(ctx, dir); base != nil && err == nil {
			s.base, err = base.In(ctx, base.Counterpart(head, dir))
		}
		if err != nil {
			return nil, err
		}
		if s.head != nil {
			all = append(all, s)
		}
	}
	return all, nil
}

// serviceChanges returns the broker clients of the services in dirs, each once. Where services have different
// versions, the one that changed counts. base is nil if only the head is of interest.
func serviceChanges(
	ctx context.Context, own bool, dirs, tested []string, parts gobuild.Parts, base, head *buildlist.Module,
) ([]clientChange, error) {
	services, err := pairServices(ctx, dirs, base, head)
	if err != nil {
		return nil, err
	}
	var all []clientChange
	for _, s := range services {
		changes, err := changesIn(ctx, own, tested, parts, s.base, s.head)
		if err != nil {
			return nil, err
		}
		for _, ch := range changes {
			for k := range ch.head {
				ch.head[k].service = s.head.Dir()
			}
			switch i := indexOf(all, ch.module()); {
			case i < 0:
				all = append(all, ch)
			case ch.head == nil, !ch.differs():
			case all[i].head == nil, !all[i].differs():
				all[i] = ch
			default:
				if all[i], err = all[i].with(ch); err != nil {
					return nil, err
				}
			}
		}
	}
	return all, nil
}

// with adds the parts of the client that only another service has. It returns an error if the heads disagree on a module.
func (ch clientChange) with(other clientChange) (clientChange, error) {
	for _, theirs := range other.head {
		ours := ch.head.find(theirs.module)
		switch {
		case ours.module == "":
			ch.head = append(slices.Clip(ch.head), theirs)
			if former := other.base.find(theirs.module); former.module != "" && ch.base != nil {
				ch.base = append(slices.Clip(ch.base), former)
			}
		case !ours.Same(theirs.Version):
			return ch, cmp.Or(ours.Err, theirs.Err, fmt.Errorf("the services have different versions of %s, %s in %s and %s in %s: "+
				"use one version, or give each service a tests module",
				ours.module, build{ours}.version(), ours.service, build{theirs}.version(), theirs.service))
		}
	}
	return ch, nil
}

func (b build) find(module string) dependency {
	return seq.Find(b, func(d dependency) bool { return d.module == module })
}

func indexOf(changes []clientChange, module string) int {
	return slices.IndexFunc(changes, func(ch clientChange) bool { return ch.module() == module })
}

// ShippedClients has one list for each client of a service: the client module, followed by its [gobuild.Parts].
type ShippedClients [][]suite.ModuleVersion

// ServiceHere returns the clients of the service that the command runs in, for brokerfault's cases. It returns nil outside
// a module, and for any other suite.
func ServiceHere(ctx context.Context, s suite.Suite) (ShippedClients, error) {
	dir, err := workspace.Root(".")
	if dir == "" || err != nil || !s.Builtin() {
		return nil, err
	}
	here, err := buildlist.OpenOne(ctx, filepath.Join(dir, "go.mod"))
	if err != nil || pins.IsBrokerfault(here.Path()) {
		return nil, err
	}
	dirs, err := servicesOf(here, false)
	if err != nil {
		return nil, err
	}
	if dirs == nil {
		dirs = []string{dir}
	}
	return shippedIn(ctx, false, dirs, library.Paths(), here)
}

// WithServiceHere returns a suite of the user's cases that is built with the versions of their service, as far as those are
// known. Where they are not, the tests check their versions themselves, and report what to do.
func WithServiceHere(ctx context.Context, s suite.Suite) suite.Suite {
	dir, err := workspace.Root(".")
	if dir == "" || err != nil {
		return s
	}
	following, clients, err := WithServiceOf(ctx, s, dir)
	if err != nil {
		return following
	}
	return following.WithPinned(slices.Concat(clients...))
}

// WithServiceOf returns a suite of the user's cases that is built with the dependencies of the services that the module in dir
// tests, and the clients of those services. If the module is a service itself, it returns s and no clients. The suite is
// valid also after an error.
func WithServiceOf(ctx context.Context, s suite.Suite, dir string) (suite.Suite, ShippedClients, error) {
	here, err := buildlist.OpenOne(ctx, filepath.Join(dir, "go.mod"))
	if err != nil || pins.IsBrokerfault(here.Path()) {
		return s, nil, err
	}
	dirs, err := servicesOf(here, true)
	if err != nil || dirs == nil {
		return s, nil, err
	}
	return withServices(ctx, s, here, dirs, here)
}

// withServices is like [WithServiceOf], for the services in dirs on one side. here is the module that the command runs in.
func withServices(
	ctx context.Context, s suite.Suite, here *buildlist.Module, dirs []string, side *buildlist.Module,
) (suite.Suite, ShippedClients, error) {
	s = s.WithService(shippedBy(dirs, side), directivesOf).WithUntidyModule()
	inSource, _ := s.ClientsInSource(ctx)
	withoutAdapter := slices.DeleteFunc(here.Requires(), func(m string) bool {
		return !gobuild.IsBrokerClient(m) || ownerOf(m, library.Paths()) != ""
	})
	clients, err := shippedIn(ctx, true, dirs, slices.Concat(inSource, withoutAdapter), side)
	return s, clients, err
}

// shippedBy returns a function that looks up which module versions the services in dirs use on one side.
func shippedBy(dirs []string, side *buildlist.Module) gobuild.ServiceVersions {
	return func(ctx context.Context, modules []string, upgrades ...suite.ModuleVersion) (map[string]string, map[string]error, error) {
		versions, unknown := map[string]string{}, map[string]error{}
		services, err := pairServices(ctx, dirs, nil, side)
		if err != nil {
			return nil, nil, err
		}
		for _, s := range services {
			// A service that only has a module in its graph must not contradict another that is built from it.
			concerns := func(m string) bool {
				lists := func(one service) bool { return one.head.Required(m) != "" }
				return lists(s) || !slices.ContainsFunc(services, lists)
			}
			own := seq.Filter(upgrades, func(c suite.ModuleVersion) bool { return concerns(c.Module) })
			// A library can pass for a service. Its own directory must not contradict the service that takes it from elsewhere.
			asked := seq.Filter(modules, func(m string) bool { return m != s.head.Path() && concerns(m) })
			found, err := s.head.Versions(ctx, asked, seq.Map(own, suite.ModuleVersion.Dependency)...)
			if err != nil {
				return nil, nil, err
			}
			for module, v := range found {
				version := cmp.Or(v.Release, v.Source)
				if v.IsDirectory() {
					version, v.Err = side.Export(ctx, v.Source)
				}
				switch other := versions[module]; {
				case v.Err != nil:
					unknown[module] = v.Err
				case other != "" && other != version:
					unknown[module] = fmt.Errorf("one service has %s, and another %s", other, version)
				default:
					versions[module] = version
				}
			}
		}
		return versions, unknown, nil
	}
}

// followHead makes the user's cases build with the services' dependency versions from the head's commit, not from the
// working tree.
func (sc *Scope) followHead() error {
	dirs, err := servicesOf(sc.Head, true)
	if dirs != nil {
		sc.Suite = sc.Suite.WithService(shippedBy(dirs, sc.Head), directivesOf)
	}
	return err
}

// shippedIn returns those of the tested clients that the services in dirs have on one side. own means that the user's cases
// test them.
func shippedIn(ctx context.Context, own bool, dirs, tested []string, side *buildlist.Module) (ShippedClients, error) {
	changes, err := serviceChanges(ctx, own, dirs, tested, nil, nil, side)
	var builds ShippedClients
	for _, ch := range changes {
		_, known := library.Of(ch.module())
		if slices.Contains(tested, ch.module()) && (known || !ch.head[0].IsDirectory()) {
			builds = append(builds, ch.head.clients())
			err = cmp.Or(err, ch.head.err())
		}
	}
	return builds, err
}
