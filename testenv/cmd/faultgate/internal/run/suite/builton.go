package suite

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/gobuild"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// builtOn returns the broker clients that the packages at or below a path import. A wrapper's behavior depends on these
// clients, so their upgrades must be tested too.
func (src *source) builtOn(client string) []string {
	var found []string
	for _, p := range src.packagesBelow(client) {
		if _, known := library.Of(p.Module.Path); known || !p.IsLocal() && gobuild.IsBrokerClient(p.Module.Path) {
			found = append(found, p.Module.Path)
		}
	}
	return withoutCompanions(seq.Set(found))
}

// withoutCompanions removes each module whose path is below another in the list, as kadm is below franz-go.
func withoutCompanions(modules []string) []string {
	return slices.DeleteFunc(slices.Clone(modules), func(m string) bool {
		return slices.ContainsFunc(modules, func(other string) bool { return other != m && pins.Within(m, other) })
	})
}

func (src *source) modulesBelow(client string) []string {
	return seq.Set(seq.Map(src.packagesBelow(client), func(p gobuild.Package) string { return p.Module.Path }))
}

// packagesBelow returns the packages of other modules that a client imports, directly or not.
func (src *source) packagesBelow(client string) (found []gobuild.Package) {
	var own []string
	for path := range src.imported {
		// If the wrapper is the user's own code, the packages that import testenv are its tests.
		if pins.Within(path, client) && src.built[path] == "" {
			own = append(own, path)
		}
	}
	for _, path := range gobuild.Reachable(own, func(path string) []string { return src.imported[path].Imports }) {
		p := src.imported[path]
		if p.Module.Path != "" && !pins.Within(p.Module.Path, client) {
			found = append(found, p)
		}
	}
	return found
}

func (src *source) parts() gobuild.Parts {
	all := gobuild.Parts{}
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
