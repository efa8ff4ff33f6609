package built

import (
	"cmp"
	"debug/buildinfo"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

// ClientsOfProgram returns the client modules that an executable was built with. It returns none for a file that is not a
// Go program.
func ClientsOfProgram(path string) []pins.Dependency {
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return nil
	}
	var found []pins.Dependency
	for _, m := range info.Deps {
		from := cmp.Or(m.Replace, m)
		switch {
		case !speaksTo(m.Path, ""):
		case semver.IsValid(from.Version):
			found = append(found, pins.Dependency{Module: m.Path, Source: pins.Release(m.Path, from.Path, from.Version)})
		case isSupported(m.Path):
			found = append(found, pins.Dependency{Module: m.Path, Source: pins.Source{Dir: from.Path}})
		}
	}
	return withoutParts(found)
}
