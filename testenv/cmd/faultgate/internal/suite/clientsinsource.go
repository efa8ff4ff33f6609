package suite

import (
	"context"
	"slices"
	"strconv"

	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
)

// ClientsInSource returns the clients that the cases are about, as the source of the tests names and imports
// them, and what they are built of, without building anything. It returns nothing where the source cannot be read.
func (s *Suite) ClientsInSource(ctx context.Context) ([]string, Parts) {
	if s.builtin {
		return library.Paths(), nil
	}
	src, err := s.read(ctx)
	if err != nil {
		return nil, nil
	}
	imported := map[string]bool{}
	for _, p := range src.imported {
		if p.Module != nil && !p.Module.Main {
			imported[p.Module.Path] = true
		}
	}
	var clients []string
	for _, pkg := range src.packages {
		for _, mentions := range src.declared[pkg] {
			for word := range mentions {
				if path, err := strconv.Unquote(word); err == nil && imported[path] {
					clients = append(append(clients, path), src.builtOn(path)...)
				}
			}
		}
	}
	var ofIncidents []string
	for _, path := range src.incidents {
		switch p := src.imported[path]; {
		case p.Module == nil || pins.IsBrokerfault(p.Module.Path):
		case p.isLocal(): // It may be the service's wrapper.
			ofIncidents = append(ofIncidents, src.builtOn(path)...)
		case IsBrokerClient(p.Module.Path) || slices.Contains(library.Paths(), p.Module.Path):
			ofIncidents = append(append(ofIncidents, p.Module.Path), src.builtOn(p.Module.Path)...)
		}
	}
	clients = append(clients, withoutCompanions(ofIncidents)...)
	slices.Sort(clients)
	return slices.Compact(clients), src.parts()
}
