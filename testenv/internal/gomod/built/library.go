package built

import (
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
)

// Library returns the client, or the library for a broker under it if the client is a wrapper.
func (c Client) Library(broker string) pins.Dependency {
	if under := withoutHelpers(c.Under(broker)); len(under) == 1 {
		return under[0]
	}
	return pins.Dependency{Module: c.Path, Source: c.Source()}
}

// withoutHelpers returns the supported libraries among some modules, if there are any. A helper such as otelsarama
// has a library's name too.
func withoutHelpers(modules []pins.Dependency) []pins.Dependency {
	libraries := slices.DeleteFunc(slices.Clone(modules), func(d pins.Dependency) bool {
		_, supported := library.Of(d.Module)
		return !supported
	})
	if len(libraries) == 0 {
		return modules
	}
	return libraries
}

// BaseOf returns the release that a library is based on if it is built from a directory or a fork, and otherwise "".
func BaseOf(l pins.Dependency) string {
	isRelease := l.Source.Version != "" && !strings.Contains(l.Source.String(), "@")
	if l.Module == "" || isRelease {
		return ""
	}
	return BaseRelease(l.Module)
}
