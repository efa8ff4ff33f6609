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

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/workspace"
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
