package comparison

import (
	"cmp"
	"context"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/built"
)

// releaseOf returns the release of a client on one side, or that which its fork or directory replaces. It is empty
// if that is unknown, which only affects the order of the tests.
func (sc *Scope) releaseOf(ctx context.Context, side *buildlist.Module, d dependency) string {
	if d.Release != "" {
		return d.Release
	}
	var required, dir string
	services, _ := servicesOf(sc.Head, sc.Own)
	for _, service := range services {
		if m, _ := side.In(ctx, side.Counterpart(sc.Head, service)); m != nil {
			required = cmp.Or(required, m.Required(d.module))
		}
	}
	if d.IsDirectory() {
		dir = d.Source
	}
	return built.ReplacedRelease(cmp.Or(required, side.Required(d.module)), dir)
}

// forksOf returns [Side.Forks] for the builds of one side.
func (sc *Scope) forksOf(ctx context.Context, side *buildlist.Module, of func(clientChange) build) map[string]string {
	forks := map[string]string{}
	for _, ch := range sc.changed {
		if b := of(ch); len(b) > 0 && b[0].Release == "" {
			forks[b[0].module] = sc.releaseOf(ctx, side, b[0])
		}
	}
	return forks
}

// asReleases returns the side's set with each fork as the release that it replaces. It is for the order of the tests.
func (s *Side) asReleases() suite.Set {
	set := s.Set
	set.Clients = slices.Clone(set.Clients)
	for i, c := range set.Clients {
		set.Clients[i].Version = cmp.Or(s.Forks[c.Module], c.Version)
	}
	return set
}

func (p *Plan) hasFork() bool { return len(p.Base.Forks)+len(p.Head.Forks) > 0 }
