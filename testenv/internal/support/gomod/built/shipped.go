package built

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// origin holds the test's module and what its versions are compared with: the services and the last commit.
type origin struct {
	// module is nil if there is nothing to compare.
	module   *pins.Module
	services []*pins.Module
	// baseline is nil if the cases are in a separate tests module.
	baseline *pins.Baseline
}

var loadOrigin = sync.OnceValues(func() (origin, error) {
	m, err := pins.Load(workspace.RootOrSelf(Dir))
	if errors.Is(err, fs.ErrNotExist) || err == nil && pins.IsBrokerfault(m.Path) {
		return origin{}, nil // A compiled test may run on a machine without its source.
	} else if err != nil {
		return origin{}, err
	}
	o := origin{module: m}
	if o.services, err = m.Services(); err != nil {
		return origin{}, err
	}
	isCommit := os.Getenv(evidence.RevisionSetting) != ""
	if !isCommit && (len(o.services) == 0 || m.HasProductionCode()) {
		ctx, cancel := context.WithTimeout(context.Background(), listTimeout)
		defer cancel()
		o.baseline = new(m.Baseline(ctx))
	}
	return o, nil
})

// CheckShipped returns an error if the test is built with client versions that differ from those that its service
// ships. It returns a warning if it cannot compare them all. An empty broker means any.
func (c Client) CheckShipped(ctx context.Context, broker string) (warning string, err error) {
	o, err := loadOrigin()
	if err != nil {
		return "", fmt.Errorf("find the service of the tests module: %w", err)
	}
	if o.module == nil {
		return "", nil
	}
	chosen := slices.Collect(maps.Keys(evidence.ChosenClients()))
	build, incomplete := c.build(broker)
	if err := o.module.Check(ctx, o.services, build, chosen); err != nil {
		return "", err
	}
	if o.baseline != nil {
		warning, err = o.baseline.Check(build, chosen)
	}
	if warning == "" && incomplete != nil {
		warning = fmt.Sprintf("the client's dependencies are not compared with the service's versions: %v", incomplete)
	}
	return warning, err
}

// Differences returns a line about the modules that the service's code imports, and that this test binary has in other
// versions than faultgate -own would. It returns "" if there are none, and under faultgate, which prints that line itself.
func Differences() string {
	o, err := loadOrigin()
	if err != nil || len(o.services) != 1 || len(evidence.ChosenClients()) > 0 {
		return ""
	}
	g, _ := load()
	return g.differences(o.services[0].Path, o.services[0].Source)
}

func (g graph) differences(service string, shippedSource func(module string) pins.Source) string {
	var clients []string
	for pkg, module := range g.modules {
		if isSupported(module) {
			clients = append(clients, pkg)
		}
	}
	pinned := g.reach(clients) // They have the service's versions already, as far as the tests compile with those.
	plain, shipped := map[string]string{}, map[string]string{}
	for _, module := range g.reach(seq.Filter(g.below(service), func(pkg string) bool { return g.modules[pkg] == service })) {
		if want := shippedSource(module); want.Version != "" && !slices.Contains(pinned, module) && !pins.IsTooling(module) {
			plain[module] = g.sources[module].String()
			shipped[module] = want.String()
		}
	}
	return pins.Differences(plain, shipped)
}
