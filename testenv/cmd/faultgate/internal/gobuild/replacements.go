package gobuild

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
)

// ServiceReplacements returns the replace directives with which the tests module in dir has the same forks and directories
// as its service: for each module, a value in the form of [ModuleVersion.Version]. dir may be in a copy of a revision,
// whose own service then counts.
type ServiceReplacements func(ctx context.Context, dir string) (map[string]string, error)

// replacementCache keeps the replacements of each tests module. It has its own lock, because a search for dependencies
// needs the replacements while it holds that of [Shipped].
type replacementCache struct {
	find ServiceReplacements

	mu    sync.Mutex
	byDir map[string][]ModuleVersion
}

// FollowReplacements makes every build use the service's replacements, whatever the go.mod of the tests has. It must be
// called before the first build.
func (sh *Shipped) FollowReplacements(find ServiceReplacements) {
	sh.replacements = &replacementCache{find: find, byDir: map[string][]ModuleVersion{}}
}

// replacementsFor returns the service's replacements for the tests module in dir. sh may be nil.
func (sh *Shipped) replacementsFor(ctx context.Context, dir string) ([]ModuleVersion, error) {
	if sh == nil || sh.replacements == nil {
		return nil, nil
	}
	c := sh.replacements
	c.mu.Lock()
	defer c.mu.Unlock()
	if all, isKnown := c.byDir[dir]; isKnown {
		return all, nil
	}
	found, err := c.find(ctx, dir)
	if err != nil {
		return nil, fmt.Errorf("read the replacements of the service: %w", err)
	}
	var all []ModuleVersion
	for _, module := range slices.Sorted(maps.Keys(found)) {
		all = append(all, ModuleVersion{Module: module, Version: found[module], isDependency: true, isResolved: true})
	}
	c.byDir[dir] = all
	return all, nil
}
