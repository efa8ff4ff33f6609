package selection

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate/changes"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// ShippedClients returns the client versions of the user's service. brokerfault's cases run with these unless --client names
// others.
func (q Query) ShippedClients(ctx context.Context, set suite.Set) (changes.ShippedClients, error) {
	carrier := func(module string) bool { return !slices.Contains(library.Paths(), module) }
	if q.Own || len(set.Clients) > 0 && !slices.ContainsFunc(set.Modules(), carrier) {
		return nil, nil
	}
	builds, err := changes.ServiceHere(ctx, q.Suite)
	return builds, Unresolved(ctx, err)
}

// Unresolved classifies an error from resolving versions. After an interrupt, and for a [buildlist.Unresolved], it
// returns a [results.EnvironmentError], so that the gate does not allow the change. It returns other errors unchanged.
func Unresolved(ctx context.Context, err error) error {
	switch {
	case err != nil && ctx.Err() != nil:
		return results.EnvironmentError{Err: errors.New("interrupted, so nothing was run")}
	case errors.As(err, new(*buildlist.Unresolved)):
		return results.EnvironmentError{Err: err}
	}
	return err
}

// WithService adds to a set the service's versions of the clients that the cases test.
func WithService(set suite.Set, shipped changes.ShippedClients, cases results.Catalogue) suite.Set {
	given := set.Modules()
	for _, b := range shipped {
		if len(cases.Of(b[0].Module)) > 0 && !slices.Contains(given, b[0].Module) {
			others := seq.Filter(b, func(c suite.ModuleVersion) bool { return !slices.Contains(given, c.Module) })
			set.Clients = append(set.Clients, others...)
		}
	}
	return set
}

// NoteOtherVersions prints the tested clients that the service does not use, and the service's clients that are not
// tested.
func NoteOtherVersions(w io.Writer, set suite.Set, shipped changes.ShippedClients, cases results.Catalogue) {
	for _, client := range cases.Clients() {
		if !slices.Contains(set.Modules(), client) {
			_, _ = fmt.Fprintf(w, "faultgate: the service does not use %s, whose cases run with brokerfault's version\n", client)
		}
	}
	for _, b := range shipped {
		if c := b[0]; !slices.Contains(set.Modules(), c.Module) {
			_, _ = fmt.Fprintf(w, "faultgate: this run does not test %[1]s; --client %[1]s=%[2]s does\n", c.Module, c.Version)
		}
	}
}
