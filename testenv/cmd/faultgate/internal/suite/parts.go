package suite

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
)

// Parts are the modules below a client's path that the client itself is built of, by client: pkg/kmsg of franz-go. They
// have releases of their own, and a service can upgrade them alone.
type Parts map[string][]string

// With adds to clients what they are built of.
func (p Parts) With(clients []string) []string {
	all := slices.Clone(clients)
	for _, client := range clients {
		all = append(all, p[client]...)
	}
	return all
}

// WithCarriers returns a copy that also has the carriers of the known libraries.
func (p Parts) WithCarriers() Parts {
	all := Parts{}
	for client, parts := range p {
		all[client] = slices.Clone(parts)
	}
	for _, lib := range library.All {
		all[lib.Module] = slices.Compact(slices.Sorted(slices.Values(append(all[lib.Module], lib.Carriers...))))
	}
	return all
}

func (src *source) parts() Parts {
	all := Parts{}
	for _, p := range src.imported {
		if p.Module == nil {
			continue
		}
		client := p.Module.Path
		for _, path := range p.Imports {
			m := src.imported[path].Module
			if m != nil && m.Path != client && pins.Within(m.Path, client) && !slices.Contains(all[client], m.Path) {
				all[client] = append(all[client], m.Path)
			}
		}
	}
	for client := range all {
		slices.Sort(all[client])
	}
	return all
}
