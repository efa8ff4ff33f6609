package pins

import (
	"slices"

	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Redirected returns the modules that the module's go.mod or workspace may take from a fork or a directory, apart from
// brokerfault's.
func (m *Module) Redirected() []string {
	var paths []string
	directives := slices.Clone(m.file.Replace)
	if m.work != nil {
		directives = append(directives, m.work.Replace...)
	}
	for _, peer := range m.peers {
		paths = append(paths, peer.Path)
		directives = append(directives, peer.file.Replace...)
	}
	for _, r := range seq.Filter(directives, redirects) {
		paths = append(paths, r.Old.Path)
	}
	return slices.DeleteFunc(seq.Set(paths), IsBrokerfault)
}

// redirects reports whether a directive names a fork or a directory, and not a release of the module itself.
func redirects(r *modfile.Replace) bool { return r.New.Path != r.Old.Path }

// dropStaleReplacements removes the tests module's forks and directories of the modules whose releases the services use.
func (m *Module) dropStaleReplacements(services []*Module) {
	for _, r := range seq.Filter(m.file.Replace, redirects) {
		path := r.Old.Path
		users := seq.Filter(services, func(s *Module) bool { return s.Source(path) != Source{} })
		usesRelease := func(s *Module) bool { return s.Source(path).Dir == "" && s.Source(path).Fork == "" }
		if len(users) == 0 || IsBrokerfault(path) || !seq.All(users, usesRelease) {
			continue
		}
		_ = m.file.DropReplace(path, r.Old.Version) // Neither edit fails.
		if m.required(path) != "" {                 // The required version of a replaced module need not exist.
			_ = m.file.AddRequire(path, users[0].selected(path))
		}
	}
	m.file.Cleanup()
}
