// Package selection chooses the cases that a command line asks for, and the versions of the service to run them with.
package selection

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/changes"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// Kind is the kind of cases that a command runs.
type Kind int

// The kinds of run, sweep and explore.
const (
	Cases Kind = iota
	Sweeps
	Explorations
)

// Query selects cases of a suite. Its errors are a [results.NothingError] if nothing is selected, a
// [results.EnvironmentError] if the cases cannot be listed, and otherwise mistakes in the command line.
type Query struct {
	Suite *suite.Suite
	// Pattern is the value of --case, and Own that of --own.
	Pattern *regexp.Regexp
	Own     bool
	Kind    Kind
	// Stderr receives warnings.
	Stderr io.Writer
}

// Matching lists the cases that the pattern selects for the given clients. If there are none, it lists the selected cases
// of all clients.
func (q Query) Matching(ctx context.Context, clients ...string) (results.Catalogue, error) {
	if s, named := q.Suite, q.Suite.Named; s.Builtin() && len(clients) > 0 {
		s.Want(named, clients)
		if cases, err := q.matching(ctx); !errors.As(err, new(results.NothingError)) {
			return cases, err
		}
		s.Want(named, nil)
	}
	return q.matching(ctx)
}

func nothing(format string, args ...any) error {
	return results.NothingError{Err: fmt.Errorf(format, args...)}
}

// Classify returns an error of [suite.Suite.List] as a [results.NothingError] or a [results.EnvironmentError].
func Classify(err error) error {
	if errors.Is(err, suite.ErrNoCase) {
		return results.NothingError{Err: err}
	}
	return results.EnvironmentError{Err: err}
}

func (q Query) matching(ctx context.Context) (results.Catalogue, error) {
	s, of := q.Suite, ""
	if s.Builtin() && len(s.Libraries) > 0 {
		of = " of " + strings.Join(s.Libraries, ", ")
	}
	all, err := s.List(ctx)
	switch none := errors.Is(err, suite.ErrNoCase); {
	case none && q.Own:
		return nil, nothing("%w; if the tests are in a separate module, run the command in its directory", err)
	case none && of != "":
		return nil, nothing("--case and --packages select no case%s; %s names the cases", of, q.listing())
	case err != nil:
		return nil, Classify(err)
	}
	if some := all.Matching(q.Pattern); len(some) > 0 {
		return some, nil
	}
	if err := s.UnlistedError(); err != nil { // The case may be in such a package.
		return nil, results.EnvironmentError{Err: err}
	}
	if s.Named == "" {
		return nil, nothing("--case %q matches none of the %d cases%s; %s names them", q.Pattern, len(all), of, q.listing())
	}
	if n := len(all.Beginning(s.Named)); n > 0 && !results.WasName(q.Pattern) {
		return nil, nothing("--case %q matches none of the %d cases%s that begin with %s; %s names them", q.Pattern, n, of,
			s.Named, q.listing())
	}
	s.Want("", s.Libraries) // A test may compose the name from parts.
	return q.matching(ctx)
}

func (q Query) listing() string { return "faultgate list" + seq.When(q.Own, " --own") }

// Select returns the cases that match the pattern and test these clients and brokers.
func (q Query) Select(ctx context.Context, set suite.Set, shipped changes.ShippedClients) (results.Catalogue, error) {
	s, modules := q.Suite, set.Modules()
	if err := s.Requires(ctx, modules...); err != nil {
		return nil, err
	}
	var preferred []string
	s.Want(s.Named, modules)
	if len(modules) == 0 {
		preferred = gobuild.Paths(slices.Concat(shipped...))
	}
	cases, err := q.Matching(ctx, preferred...)
	if err != nil {
		return nil, err
	}
	switch q.Kind {
	case Explorations:
		cases = cases.Explorations()
		if len(cases) == 0 {
			return nil, nothing("no selected test runs episodes: add one that calls Explore of kafkatest, pulsartest or rocketmqtest")
		}
	case Sweeps:
		cases = slices.DeleteFunc(cases.Sweeps(), results.Entry.IsExploration)
		if len(cases) == 0 {
			return nil, nothing("no selected test is a sweep: add one that calls Sweep of kafkatest, pulsartest or rocketmqtest")
		}
	}
	if err := covered(cases, modules); err != nil {
		return nil, err
	}
	if len(modules) > 0 {
		cases = cases.Of(modules...)
	}
	cases, unknown := suite.About(cases, set.Brokers)
	if len(unknown) > 0 {
		_, _ = fmt.Fprintf(q.Stderr, "faultgate: skipped because their broker is unknown: %s; each runs with --broker once you %s\n",
			strings.Join(unknown, ", "), suite.NameBroker)
	}
	if len(cases) == 0 {
		return nil, nothing("no selected case tests a broker that --broker names")
	}
	return cases, nil
}

// covered returns an error if no case tests one of the client modules.
func covered(c results.Catalogue, modules []string) error {
	for _, m := range modules {
		if len(c.Of(m)) == 0 {
			return fmt.Errorf("no case here is about %s; they are about %v", m, c.Clients())
		}
	}
	return nil
}

// ShippedClients returns the client versions of the user's service. brokerfault's cases run with these unless --client names
// others.
func (q Query) ShippedClients(ctx context.Context, set suite.Set) (changes.ShippedClients, error) {
	carrier := func(module string) bool { return !slices.Contains(library.Paths(), module) }
	if q.Own || len(set.Clients) > 0 && !slices.ContainsFunc(set.Modules(), carrier) {
		return nil, nil
	}
	builds, err := changes.ServiceHere(ctx, q.Suite, q.Own)
	return builds, Unresolved(ctx, err)
}

// Unresolved returns an error of a search for versions as a [results.EnvironmentError] after an interrupt, and if it is a
// [buildlist.Unresolved], so that the change is not allowed. It returns other errors unchanged.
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
