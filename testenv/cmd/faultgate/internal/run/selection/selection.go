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

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate/changes"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Kind is the kind of cases that a command runs.
type Kind int

// The kinds of run, sweep and explore.
const (
	Cases Kind = iota
	Sweeps
	Explorations
)

// Query selects cases of a suite, and changes nothing. Its errors are a [results.NothingError] if nothing is selected, a
// [results.EnvironmentError] if the cases cannot be listed, and otherwise mistakes in the command line.
type Query struct {
	Suite suite.Suite
	// Search is where the query looks first.
	Search suite.Search
	// Pattern is the value of --case, and Own that of --own.
	Pattern *regexp.Regexp
	Own     bool
	Kind    Kind
	// Stderr receives warnings.
	Stderr io.Writer
}

// Found is the result of a [Query].
type Found struct {
	// Cases are the selected cases.
	Cases results.Catalogue
	// Listing is the listing that they were selected from. After an error it still names the packages that do not compile.
	Listing suite.Listing
}

// PackageOf returns the literal prefix of a pattern of --case up to its first slash, or "". A case's name begins with its
// package's.
func PackageOf(pattern string) string {
	rest, err := regexp.Compile(strings.TrimPrefix(pattern, "^"))
	if err != nil {
		return ""
	}
	literal, _ := rest.LiteralPrefix()
	return literal[:strings.Index(literal, "/")+1]
}

// Matching returns the cases that the pattern selects. Among brokerfault's cases it first builds only those of the
// preferred clients. If the pattern selects none of them, it returns the selected cases of all clients.
func (q Query) Matching(ctx context.Context, preferred ...string) (Found, error) {
	search := q.Search
	if q.Suite.Builtin() && len(preferred) > 0 {
		search.Libraries = preferred
		if found, err := q.matching(ctx, search); !errors.As(err, new(results.NothingError)) {
			return found, err
		}
		search.Libraries = nil
	}
	return q.matching(ctx, search)
}

// matching returns the cases that the pattern selects from what a search finds.
func (q Query) matching(ctx context.Context, search suite.Search) (Found, error) {
	of := ""
	if q.Suite.Builtin() && len(search.Libraries) > 0 {
		of = " of " + strings.Join(search.Libraries, ", ")
	}
	listing, err := q.Suite.List(ctx, search)
	none := Found{Listing: listing}
	switch {
	case errors.Is(err, suite.ErrNoCase) && q.Own:
		return none, nothing("%w; if the tests are in a separate module, run the command in its directory", err)
	case errors.Is(err, suite.ErrNoCase) && of != "":
		return none, nothing("--case and --packages select no case%s; %s names the cases", of, q.listCommand())
	case err != nil:
		return none, Classify(err)
	}
	if some := listing.Cases.Matching(q.Pattern); len(some) > 0 {
		return Found{Cases: some, Listing: listing}, nil
	}
	if err := listing.CompileError(); err != nil { // The case may be in such a package.
		return none, results.EnvironmentError{Err: err}
	}
	named := q.Suite.NameFilter
	if named == "" || search.AnyName {
		return none, nothing("--case %q matches none of the %d cases%s; %s names them", q.Pattern, len(listing.Cases), of, q.listCommand())
	}
	if n := len(listing.Cases.Beginning(named)); n > 0 {
		return none, nothing("--case %q matches none of the %d cases%s that begin with %s; %s names them",
			q.Pattern, n, of, named, q.listCommand())
	}
	search.AnyName = true // A test may compose the name from parts.
	return q.matching(ctx, search)
}

func (q Query) listCommand() string { return "faultgate list" + seq.When(q.Own, " --own") }

// Select returns the cases that match the pattern, are of the query's kind, and test the clients and brokers of a set.
func (q Query) Select(ctx context.Context, set suite.Set, shipped changes.ShippedClients) (Found, error) {
	modules := set.Modules()
	if err := q.Suite.Requires(ctx, modules...); err != nil {
		return Found{}, err
	}
	q.Search.Libraries = modules
	q.Search.SuitesOnly = q.Kind != Cases
	var preferred []string
	if len(modules) == 0 {
		preferred = gobuild.Paths(slices.Concat(shipped...))
	}
	found, err := q.Matching(ctx, preferred...)
	if err != nil {
		return found, err
	}
	found.Cases, err = q.narrow(found.Cases, set)
	return found, err
}

// narrow returns the cases that are of the query's kind, and test the clients and brokers of a set.
func (q Query) narrow(cases results.Catalogue, set suite.Set) (results.Catalogue, error) {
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
	modules := set.Modules()
	if err := covered(cases, modules); err != nil {
		return nil, err
	}
	if len(modules) > 0 {
		cases = cases.MayUse(modules...)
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
		if len(c.MayUse(m)) == 0 {
			return fmt.Errorf("no case here is about %s; they are about %v", m, c.Clients())
		}
	}
	return nil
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
