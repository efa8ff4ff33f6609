package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
)

// catalogue lists the cases that --case selects.
func (o *options) catalogue(c *cobra.Command, s *suite.Suite) (results.Catalogue, error) {
	cases, err := o.matching(c.Context(), s)
	if err != nil {
		return nil, exitUnlisted(c, err)
	}
	return cases, nil
}

// cataloguePreferring is catalogue for the cases of some clients. If none of those is selected, it takes any client's.
func (o *options) cataloguePreferring(c *cobra.Command, s *suite.Suite, clients []string) (results.Catalogue, error) {
	if s.Builtin() && len(clients) > 0 {
		named := s.Named
		s.Libraries = clients
		cases, err := o.matching(c.Context(), s)
		if err == nil {
			return cases, nil
		}
		if !isNothing(err) {
			return nil, exitEnvironment(c, err)
		}
		s.Libraries, s.Named = nil, named
	}
	return o.catalogue(c, s)
}

// noMatch is the error for a --case that selects nothing.
type noMatch struct{ error }

func isNothing(err error) bool {
	return errors.Is(err, suite.ErrNoCase) || errors.As(err, new(noMatch))
}

func (o *options) matching(ctx context.Context, s *suite.Suite) (results.Catalogue, error) {
	of := ""
	if s.Builtin() && len(s.Libraries) > 0 {
		of = " of " + strings.Join(s.Libraries, ", ")
	}
	all, err := s.List(ctx)
	switch none := errors.Is(err, suite.ErrNoCase); {
	case none && o.own:
		return nil, fmt.Errorf("%w; if the tests are in a separate module, run the command in its directory", err)
	case none && of != "":
		return nil, noMatch{fmt.Errorf("--case and --packages select no case%s; %s names the cases", of, o.listing())}
	case err != nil:
		return nil, err
	}
	if some := all.Matching(o.named); len(some) > 0 {
		return some, nil
	}
	if err := s.UnlistedError(); err != nil { // The case may be in such a package.
		return nil, err
	}
	if s.Named == "" {
		return nil, noMatch{fmt.Errorf("--case %q matches none of the %d cases%s; %s names them", o.pattern, len(all), of, o.listing())}
	}
	if n := len(all.Beginning(s.Named)); n > 0 && !results.WasName(o.named) {
		return nil, noMatch{fmt.Errorf("--case %q matches none of the %d cases%s that begin with %s; %s names them", o.pattern, n, of, s.Named, o.listing())}
	}
	s.Named = "" // A test may compose the name from parts.
	return o.matching(ctx, s)
}

// listing returns the command that lists the cases.
func (o *options) listing() string {
	if o.own {
		return "faultgate list --own"
	}
	return "faultgate list"
}

// exitUnlisted ends a command whose cases could not be listed.
func exitUnlisted(c *cobra.Command, err error) error {
	if isNothing(err) {
		return exitNothing(c, err)
	}
	return exitEnvironment(c, err)
}

// orUnlisted returns err, unless it is about missing cases, which may be in a package that does not compile.
func orUnlisted(c *cobra.Command, s *suite.Suite, err error) error {
	var printed explained
	if len(s.Unlisted()) == 0 || errors.As(err, &printed) && printed.exit == results.ExitEnvironment {
		return err
	}
	return exitEnvironment(c, s.UnlistedError())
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
