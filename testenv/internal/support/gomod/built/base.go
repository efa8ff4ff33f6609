package built

import (
	"cmp"
	"context"
	"sync"
	"time"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/support/system/gitcmd"
)

var bases sync.Map // module path to release

// BaseRelease returns the release that a replaced module is based on, or "" if the module is not replaced. For a
// directory that is the nearest release tag of its repository. Without one, and for a fork, it is the version
// that go.mod requires.
func BaseRelease(path string) string {
	if base, known := bases.Load(path); known {
		return base.(string)
	}
	g, _ := load()
	base := g.baseRelease(path)
	bases.Store(path, base)
	return base
}

func (g graph) baseRelease(path string) string {
	required, replaced := g.replaced[path]
	if !replaced {
		return ""
	}
	return ReplacedRelease(required, g.sources[path].Dir)
}

// ReplacedRelease is like [BaseRelease], given the required version and the replacement directory, which may be empty.
func ReplacedRelease(required, dir string) string {
	if module.IsPseudoVersion(required) {
		required, _ = module.PseudoVersionBase(required)
	}
	return cmp.Or(nearestTag(dir), required)
}

// nearestTag returns the nearest release tag of the repository at dir, or "". It returns "" for a subdirectory of a
// repository, because the tags may then belong to a service.
func nearestTag(dir string) string {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	git := func(args ...string) (string, error) { return gitcmd.Output(gitcmd.Command(ctx, dir, nil, args...)) }
	if dir == "" {
		return ""
	}
	if prefix, err := git("rev-parse", "--show-prefix"); err != nil || prefix != "" {
		return ""
	}
	if tag, err := git("describe", "--tags", "--abbrev=0", "--match=v[0-9]*"); err == nil && semver.IsValid(tag) {
		return tag
	}
	return ""
}
