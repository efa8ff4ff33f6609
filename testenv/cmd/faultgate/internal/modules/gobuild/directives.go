package gobuild

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Directives are the lines of a service's go.mod that apply only in the main module, so that its tests module has to repeat
// them.
type Directives struct {
	// Replace has the forks and directories: for each module, a value in the form of [ModuleVersion.Version].
	Replace map[string]string
	// Godebug has the settings that give the tests the service's GODEBUG defaults.
	Godebug map[string]string
	// Exceptions has a sentence for each GODEBUG setting of the service that the tests cannot have.
	Exceptions []string
}

// ServiceDirectives returns the directives for the tests module in dir. dir may be in a copy of a revision, whose own service
// then counts.
type ServiceDirectives func(ctx context.Context, dir string) (Directives, error)

// directiveCache keeps the directives of each tests module. It has its own lock, because a search for dependencies
// needs the directives while it holds that of [Shipped].
type directiveCache struct {
	find ServiceDirectives

	mu    sync.Mutex
	byDir map[string]Directives
	// exceptions are those of all directories.
	exceptions []string
}

// FollowDirectives makes every build use the service's directives, whatever the go.mod of the tests has. It must be
// called before the first build.
func (sh *Shipped) FollowDirectives(find ServiceDirectives) {
	sh.directives = &directiveCache{find: find, byDir: map[string]Directives{}}
}

// directivesFor returns the service's directives for the tests module in dir. sh may be nil.
func (sh *Shipped) directivesFor(ctx context.Context, dir string) (Directives, error) {
	if sh == nil || sh.directives == nil {
		return Directives{}, nil
	}
	c := sh.directives
	c.mu.Lock()
	defer c.mu.Unlock()
	if found, isKnown := c.byDir[dir]; isKnown {
		return found, nil
	}
	found, err := c.find(ctx, dir)
	if err != nil {
		return Directives{}, fmt.Errorf("read the directives of the service: %w", err)
	}
	c.byDir[dir] = found
	c.exceptions = append(c.exceptions, found.Exceptions...)
	return found, nil
}

// exceptionsSoFar returns the exceptions of the directives that any build has had. c may be nil.
func (c *directiveCache) exceptionsSoFar() []string {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.exceptions)
}

// replacementsBesides returns the replacements of the modules that the clients do not override.
func (d Directives) replacementsBesides(clients []ModuleVersion) []ModuleVersion {
	modules := seq.Filter(slices.Sorted(maps.Keys(d.Replace)), func(module string) bool { return !overrides(clients, module) })
	return seq.Map(modules, func(module string) ModuleVersion {
		return ModuleVersion{Module: module, Version: d.Replace[module], isDependency: true, isResolved: true}
	})
}

func (d Directives) setGodebug(f *modfile.File) {
	if d.Godebug != nil {
		pins.SetGodebug(f, d.Godebug)
	}
}
