package buildlist

import (
	"slices"
	"strings"
)

// MayDiffer returns the listed modules whose code may differ between two sides, without running the go command.
// [Module.Versions] decides.
func MayDiffer(base, head *Module) []string {
	modules := slices.Compact(slices.Sorted(slices.Values(slices.Concat(base.Requires(), head.Requires()))))
	if base.work != "" || head.work != "" {
		return modules
	}
	return slices.DeleteFunc(modules, func(m string) bool {
		return base.Required(m) == head.Required(m) && !base.replaces(m) && !head.replaces(m)
	})
}

// replaces reports whether go.mod has a replace directive that mentions a module.
func (m *Module) replaces(module string) bool {
	for line := range strings.Lines(string(m.text)) {
		if old, _, is := strings.Cut(line, "=>"); is && strings.Contains(old, module) {
			return true
		}
	}
	return false
}
