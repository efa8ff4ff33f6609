package main

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
)

// servicesOf returns the directories of the services that a module tests. Their versions count, not the module's
// own, which the requirements of testenv raise. It returns nothing for a module that is a service itself.
func (o *options) servicesOf(m *buildlist.Module) ([]string, error) {
	if !m.InPlace() || !o.own && !slices.ContainsFunc(m.Requires(), suite.IsIn) {
		return nil, nil
	}
	tests, err := pins.Load(m.Dir())
	if err != nil {
		return nil, err
	}
	if tests.HasProductionCode() {
		return nil, nil
	}
	return pins.Dirs(m.Dir())
}

// changesIn returns the broker clients of one module on both sides. base is nil for a new module.
func (o *options) changesIn(ctx context.Context, tested []string, parts suite.Parts, base, head *buildlist.Module) ([]clientChange, error) {
	known := slices.Concat(tested, library.Paths())
	required := head.Requires()
	if base != nil {
		required = append(required, base.Requires()...)
	}
	slices.Sort(required)
	clients, parts := slices.Clone(known), parts.WithCarriers()
	for _, module := range slices.Compact(required) {
		switch owner := ownerOf(module, known); {
		case slices.Contains(parts[owner], module), pins.IsBrokerfault(module):
		case o.own && slices.Contains(library.Paths(), owner): // A wrapper may be built on it.
			parts[owner] = append(parts[owner], module)
		case suite.IsBrokerClient(module), slices.ContainsFunc(known, func(c string) bool { return family(c) == family(module) }):
			clients = append(clients, module)
		}
	}
	slices.Sort(clients)
	clients = slices.Compact(clients)
	after, err := head.Versions(ctx, parts.With(clients))
	var before map[string]buildlist.Version
	if base != nil && err == nil {
		before, err = base.Versions(ctx, parts.With(clients))
	}
	return pairClients(clients, parts, before, after), err
}

// serviceChanges returns the broker clients of the services in dirs, each once. Where services have different
// versions, the one that changed counts. base is nil if only the head is of interest.
func (o *options) serviceChanges(ctx context.Context, dirs, tested []string, parts suite.Parts, base, head *buildlist.Module) ([]clientChange, error) {
	var all []clientChange
	for _, dir := range dirs {
		after, err := head.In(ctx, dir)
		var before *buildlist.Module
		if base != nil && err == nil {
			before, err = base.In(ctx, base.Counterpart(head, dir))
		}
		if err != nil {
			return nil, err
		}
		if after == nil {
			continue
		}
		changes, err := o.changesIn(ctx, tested, parts, before, after)
		if err != nil {
			return nil, err
		}
		for _, ch := range changes {
			switch i := indexOf(all, ch.module()); {
			case i < 0:
				all = append(all, ch)
			case ch.head == nil, !ch.differs():
			case all[i].head == nil, !all[i].differs():
				all[i] = ch
			case !ch.head.same(all[i].head):
				return nil, fmt.Errorf("the services have different versions of %s in %s: name one with run --client, or with compare --head and its go.mod", ch.module(), strings.Join(dirs, " and "))
			}
		}
	}
	return all, nil
}

func indexOf(changes []clientChange, module string) int {
	return slices.IndexFunc(changes, func(ch clientChange) bool { return ch.module() == module })
}

// serviceHere returns the clients of the service that the command runs in. It returns nothing outside a module, and
// where the suite's go.mod is the service's.
func (o *options) serviceHere(ctx context.Context, s *suite.Suite) ([]build, error) {
	dir, err := new(suite.Suite).Root()
	if dir == "" || err != nil || !o.own && !s.Builtin() {
		return nil, err
	}
	here, err := buildlist.OpenOne(ctx, filepath.Join(dir, "go.mod"))
	if err != nil || pins.IsBrokerfault(here.Path()) {
		return nil, err
	}
	dirs, err := o.servicesOf(here)
	if err != nil || o.own && dirs == nil {
		return nil, err
	}
	if dirs == nil {
		dirs = []string{dir}
	}
	tested := library.Paths()
	if o.own {
		s.Untidy = true
		inSource, _ := s.ClientsInSource(ctx)
		tested = append(inSource, slices.DeleteFunc(here.Requires(), func(m string) bool {
			return !suite.IsBrokerClient(m) || ownerOf(m, library.Paths()) != ""
		})...)
	}
	changes, err := o.serviceChanges(ctx, dirs, tested, nil, nil, here)
	var builds []build
	for _, ch := range changes {
		_, known := library.Of(ch.module())
		if slices.Contains(tested, ch.module()) && (known || !ch.head[0].IsDirectory()) {
			builds, err = append(builds, ch.head), cmp.Or(err, ch.head.err())
		}
	}
	return builds, err
}

// pinService has the user's own tests built with the versions of their service. Where these cannot be determined,
// the tests check their versions themselves, and report what to do.
func (o *options) pinService(ctx context.Context, s *suite.Suite) {
	if builds, err := o.serviceHere(ctx, s); err == nil {
		s.Pinned = slices.Concat(builds...).clients()
	}
}
