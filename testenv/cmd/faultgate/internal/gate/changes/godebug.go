package changes

import (
	"cmp"
	"context"
	"maps"
	"path/filepath"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/buildlist"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// GodebugOf returns the godebug settings that give the tests module in dir the GODEBUG defaults of its service. They are nil
// if the module has no service, or several whose defaults differ. exceptions has a sentence for each setting of a service that
// the tests cannot have.
func GodebugOf(ctx context.Context, dir string) (settings map[string]string, exceptions []string, err error) {
	tests, err := pins.Load(dir)
	if err != nil {
		return nil, nil, err
	}
	found, err := tests.Services()
	if err != nil {
		return nil, nil, err
	}
	here, err := buildlist.OpenOne(ctx, filepath.Join(dir, "go.mod"))
	if err != nil {
		return nil, nil, err
	}
	services, err := pairServices(ctx, seq.Map(found, func(s *pins.Module) string { return s.Dir }), nil, here)
	if err != nil {
		return nil, nil, err
	}
	isShared := true
	for _, s := range services {
		own, errOwn := s.head.Godebug(ctx)
		lost, errLost := s.head.LostGodebug(ctx)
		if err := cmp.Or(errOwn, errLost); err != nil {
			return nil, nil, err
		}
		for _, phrase := range lost {
			exceptions = append(exceptions, "not tested as shipped: "+phrase)
		}
		isShared = isShared && (settings == nil || maps.Equal(settings, own))
		settings = own
	}
	if !isShared {
		settings = nil
	}
	return settings, seq.Distinct(exceptions), nil
}
