package buildlist

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/version"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Version is the version of a dependency that a module is built with.
type Version struct {
	// Release is a version of the module itself. It is empty for a fork or a directory.
	Release string
	// Source is what is built instead of a release: FORK@VERSION, or an absolute directory of the working tree.
	Source string
	// Instead identifies the content of Source, for example by its git tree hash. It is empty if that is unknown.
	Instead string
	// Err is the reason why the version is unknown, of type Unresolved.
	Err error
}

// IsDirectory reports whether the module is built from a directory.
func (v Version) IsDirectory() bool { return filepath.IsAbs(v.Source) }

// Same reports whether two versions are certain to be the same code.
func (v Version) Same(other Version) bool {
	known := v.Instead != "" || v.Release != ""
	return known && v.Instead == other.Instead && v.Release == other.Release
}

// nowhere is a module that no build list has. To resolve it, the go command needs the whole module graph, and it fails
// if a part could not be read.
const nowhere = "faultgate.invalid/nowhere"

// selected names the version of a module that cannot be downloaded, such as a private one, so that it is still known
// to be the same on both sides.
func selected(a pins.Listed) string {
	switch {
	case a.Replace == nil:
		return a.Version
	case a.Replace.Version != "":
		return a.Replace.Path + "@" + a.Replace.Version
	}
	return ""
}

// Versions returns the versions that the module is built with, by module path. Modules that are
// not in the build are omitted. With upgrades, the versions are those that the module would have after them.
func (m *Module) Versions(ctx context.Context, modules []string, upgrades ...pins.Dependency) (map[string]Version, error) {
	if m.IsNew {
		return map[string]Version{}, nil
	}
	dir, remove, err := supervisor.TempDir("", "faultgate-")
	if err != nil {
		return nil, err
	}
	defer remove()
	l := layout{dir: dir, read: m.readFile(ctx), at: map[string]string{}}
	in, work, err := l.copyModule(m)
	if err == nil {
		err = m.upgrade(ctx, &l, in, work, upgrades)
	}
	if err != nil {
		return nil, unresolved("read the versions of %s: %w", m.Name, err)
	}
	out, err := m.list(ctx, in, work, append([]string{"-e", "-json", nowhere}, modules...)...)
	if err != nil {
		return nil, unresolved("read the versions of %s: %w", m.Name, err)
	}
	listed := map[string]pins.Listed{}
	for d := json.NewDecoder(strings.NewReader(out)); d.More(); {
		var a pins.Listed
		if err := d.Decode(&a); err != nil {
			return nil, fmt.Errorf("read the versions of %s: %w", m.Name, err)
		}
		if a.Replace != nil {
			a.Replace.Path = l.original(a.Replace.Path)
		}
		a.Dir = l.original(a.Dir)
		listed[a.Path] = a
	}
	var incomplete error
	if _, hasWholeGraph := listed[nowhere]; !hasWholeGraph {
		incomplete = errors.Join(l.missing...)
		if incomplete == nil {
			// Without -e the go command prints the reason.
			_, incomplete = m.list(ctx, in, work, nowhere)
			if incomplete == nil {
				incomplete = errors.New("the go command printed no result")
			}
		}
	}
	versions := map[string]Version{}
	for _, path := range modules {
		if work == "" && len(upgrades) == 0 && m.leavesOut(path) { // An upgrade may import further modules.
			continue
		}
		a, isListed := listed[path]
		known := incomplete == nil || a.Main || isListed && work == "" && m.pins(path)
		if !known {
			versions[path] = Version{Err: unresolved("resolve %s in %s: %w", path, m.Name, incomplete)}
			continue
		}
		if v := m.versionOf(ctx, a); v != (Version{}) {
			versions[path] = v
		}
	}
	return versions, nil
}

// versionOf converts an entry of go list -m. It returns the zero value for a module that is not in the build list.
func (m *Module) versionOf(ctx context.Context, a pins.Listed) Version {
	switch {
	case a.Main:
		return Version{Source: a.Dir, Instead: m.stateOf(ctx, a.Dir)}
	case a.Error != nil && a.Version == "" && strings.Contains(a.Error.Err, "not a known dependency"):
		return Version{}
	case a.Error != nil:
		err := unresolved("resolve %s in %s: %s", strings.TrimSpace(a.Path+" "+a.Version), m.Name, a.Error.Err)
		return Version{Instead: selected(a), Err: err}
	case a.Replace != nil && a.Replace.Path == a.Path:
		return Version{Release: a.Replace.Version} // a replace that fixes the release, whatever other modules require
	case a.Replace != nil && a.Replace.Version == "":
		return Version{Source: a.Replace.Path, Instead: m.stateOf(ctx, a.Replace.Path)}
	case a.Replace != nil:
		fork := a.Replace.Path + "@" + a.Replace.Version
		return Version{Source: fork, Instead: fork}
	}
	return Version{Release: a.Version}
}

// pins reports whether go.mod alone determines the version of a module that it lists. From go
// 1.17 on it lists every module of the build, and the go command refuses to build if a version is
// too old.
func (m *Module) pins(module string) bool { return m.listsAll() && m.lists(module) }

// leavesOut reports whether go.mod shows that no package of a module is built, although a dependency may require the
// module. Only a tidy go.mod shows this, so the file must list indirect requirements.
func (m *Module) leavesOut(module string) bool {
	tidied := slices.ContainsFunc(m.gomod.Require, func(r *modfile.Require) bool { return r.Indirect })
	return m.listsAll() && tidied && !m.lists(module) && module != m.Path()
}

func (m *Module) listsAll() bool {
	return m.gomod.Go != nil && version.Compare("go"+m.gomod.Go.Version, "go1.17") >= 0
}

func (m *Module) lists(module string) bool { return m.Required(module) != "" }

// list runs go list -m. dir and work are copies of the module and its go.work, which the go command may write to.
func (m *Module) list(ctx context.Context, dir, work string, args ...string) (string, error) {
	mod := "-mod=readonly" // the only value that is allowed in a workspace
	if work == "" {
		work, mod = "off", "-mod=mod"
	}
	return gocmd.Output(gocmd.Command(ctx, dir, []string{"GOWORK=" + work, "GOFLAGS="}, append([]string{"list", mod, "-m"}, args...)...))
}

// MayDiffer returns the listed modules whose code may differ between two sides. It does not run the go command, so only
// [Module.Versions] can tell whether they really differ.
func MayDiffer(base, head *Module) []string {
	modules := seq.Set(base.Requires(), head.Requires())
	if base.work != "" || head.work != "" {
		return modules
	}
	return slices.DeleteFunc(modules, func(m string) bool {
		return base.Required(m) == head.Required(m) && !base.replaces(m) && !head.replaces(m)
	})
}

func (m *Module) replaces(module string) bool {
	for line := range strings.Lines(string(m.text)) {
		if old, _, is := strings.Cut(line, "=>"); is && strings.Contains(old, module) {
			return true
		}
	}
	return false
}
