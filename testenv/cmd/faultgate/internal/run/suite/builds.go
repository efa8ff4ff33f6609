package suite

import (
	"context"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// buildCache holds what each run would otherwise recreate: the temporary modules of embedded cases, and the module files
// and test binaries of each [Set] that [Runner.Build] has built. A nil value caches nothing.
type buildCache struct {
	// binaries makes all runs keep their test binaries. Runs of the same [Set] may then be concurrent only after Build.
	binaries bool

	dir        string
	mu         sync.Mutex
	modules    map[string]string
	selections map[string]gobuild.Selection
	removes    []func()
}

// WithBuildCache returns the suite that keeps builds between runs, until remove is called. With binaries, it keeps the test
// binaries too.
func (s Suite) WithBuildCache(binaries bool) (cached Suite, remove func(), err error) {
	dir, removeDir, err := supervisor.TempDir("", "faultgate-")
	if err != nil {
		return s, nil, err
	}
	b := &buildCache{
		binaries: binaries, dir: dir, removes: []func(){removeDir},
		modules: map[string]string{}, selections: map[string]gobuild.Selection{},
	}
	s.cache = b
	return s, func() {
		for _, remove := range b.removes {
			remove()
		}
	}, nil
}

// WithBuildCacheFor is like WithBuildCache, for a grid of sets. It keeps the test binaries if no two runs share one.
func (s Suite) WithBuildCacheFor(sets []Set) (cached Suite, remove func(), err error) {
	distinct := seq.Set(seq.Map(sets, func(set Set) string { return s.Module().Key(set.Clients) }))
	// Concurrent runs must not write the same binary, as they would if they differ only in another module's client or in the broker.
	return s.WithBuildCache(len(distinct) == len(sets) && len(sets[0].Clients) <= 1 && len(s.Flags) == 0)
}

// module returns the directory that write creates for a library. It is cached because the go command recompiles in each
// new directory.
func (b *buildCache) module(library string, write func() (string, func(), error)) (dir string, done func(), err error) {
	if b == nil {
		return write()
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.modules[library] == "" {
		if dir, done, err = write(); err != nil {
			return "", nil, err
		}
		b.modules[library] = dir
		b.removes = append(b.removes, done)
	}
	return b.modules[library], func() {}, nil
}

// selection is like [gobuild.Module.WithShipped], but reuses what an earlier call with keep created for the same clients.
func (b *buildCache) selection(
	ctx context.Context, m gobuild.Module, clients []ModuleVersion, keep bool,
) (s gobuild.Selection, done func(), err error) {
	key := m.Key(clients)
	if b == nil {
		return m.WithShipped(ctx, clients)
	}
	b.mu.Lock()
	s, isKept := b.selections[key]
	b.mu.Unlock()
	if isKept {
		return s, func() {}, nil
	}
	if s, done, err = m.WithShipped(ctx, clients); err != nil || !keep {
		return s, done, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.selections[key] = s
	b.removes = append(b.removes, done)
	return s, func() {}, nil
}

// binaryFlags returns the flags that make go test keep its binaries, so that each is linked only once. It returns nil
// unless binaries are kept. It also returns nil if two package paths end in the same element, because go test
// names a binary after that element.
func (r moduleRun) binaryFlags() []string {
	s := r.Suite
	if s.cache == nil || !s.cache.binaries {
		return nil
	}
	packages := slices.Concat(s.Packages, seq.Map(r.Listing.Cases, func(e results.Entry) string { return e.Package }))
	named := map[string]string{}
	for _, p := range packages {
		name := path.Base(p)
		if strings.HasPrefix(p, "./") && len(s.Packages) == 1 && name != "..." {
			continue
		}
		if other, taken := named[name]; taken && other != p || strings.Trim(name, "v.0123456789") == "" {
			return nil
		}
		named[name] = p
	}
	dir := s.Module().Key(r.set.modules())
	if slices.Contains(s.Flags, raceFlag) {
		dir += raceFlag
	}
	flags := []string{"-o=" + filepath.Join(s.cache.dir, dir) + string(filepath.Separator)}
	if !strings.Contains(gocmd.Flags(), "ldflags") {
		flags = append(flags, "-ldflags=-s -w") // With -o, go test would link debug information too, which takes longer.
	}
	return flags
}

// Build compiles the tests of some cases with the versions in set, and runs none. The report holds the errors.
func (r Runner) Build(ctx context.Context, cases results.Catalogue, set Set) *results.Report {
	if len(cases) == 0 {
		return results.NewReport()
	}
	r = r.WithEnv("BROKERFAULT_LIST=1").WithSomeOfCases(cases).withFlags("-run=^$")
	r.Artifacts = ""
	r.Finished = nil
	r.Begin = nil
	r.purpose = toBuild
	return r.Run(ctx, set)
}

const raceFlag = "-race"

// raceOptions replace the user's GORACE, with which a race could end the process or be reported in a file.
const raceOptions = "GORACE=halt_on_error=0"

// WithRace returns the runner that builds with the race detector.
func (r Runner) WithRace() Runner { return r.withFlags(raceFlag) }

// CanRace reports whether the race detector is available, which requires a C compiler.
func (s Suite) CanRace(ctx context.Context) bool {
	text, err := s.Module().Run(ctx, "env", "CGO_ENABLED", "CC")
	words := strings.Fields(text)
	if err != nil || len(words) < 2 || words[0] != "1" {
		return false
	}
	_, err = exec.LookPath(words[1])
	return err == nil
}
