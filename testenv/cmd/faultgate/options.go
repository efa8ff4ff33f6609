package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/changes"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

type options struct {
	output
	own       bool
	packages  []string
	pattern   string
	runtime   string
	profile   string
	artifacts string

	named *regexp.Regexp // pattern, once suite has read it
}

func (o *options) add(c *cobra.Command) {
	o.addCases(c)
	o.addJSON(c)
	f := c.Flags()
	f.StringVar(&o.runtime, "runtime", "", "where brokers run: auto, container or process (BROKERFAULT_BACKEND)")
	f.StringVar(&o.profile, "profile", "", "fast or full (BROKERFAULT_PROFILE)")
	f.StringVar(&o.artifacts, "artifacts", "", "keep logs and other evidence in this directory")
}

func (o *options) addCases(c *cobra.Command) {
	o.addOwn(c)
	o.addVerbose(c)
	f := c.Flags()
	f.StringSliceVar(&o.packages, "packages", []string{"./..."}, "the packages to test")
	f.StringVar(&o.pattern, "case", "", "only cases whose name matches this regular expression")
}

func (o *options) addOwn(c *cobra.Command) {
	c.Flags().BoolVar(&o.own, "own", false, "use this module's cases in place of brokerfault's")
}

// suite returns brokerfault's suite, or that of the current module with --own. It validates the flags before anything
// slow starts.
func (o *options) suite(c *cobra.Command, goTestFlags []string) (*suite.Suite, error) {
	env, in, err := o.settingsWith("", "")
	if err != nil {
		return nil, err
	}
	if o.named, err = regexp.Compile(o.pattern); err != nil {
		return nil, fmt.Errorf("--case %q: %w", o.pattern, err)
	}
	if at := slices.IndexFunc(o.packages, func(p string) bool { return strings.HasPrefix(p, "-") }); at >= 0 {
		return nil, fmt.Errorf("--packages %q: that is a flag, not a package; put flags of go test after --", o.packages[at])
	}
	if err := o.check(); err != nil {
		return nil, err
	}
	if err := requireGo(c); err != nil {
		return nil, err
	}
	// The pattern of a shard lists all of its cases, so it asks for none of them by name.
	if !c.Flags().Changed("shard") {
		env = append(env, evidence.Selection+"="+o.pattern)
	}
	stderr := o.newDisplay(c)
	s := &suite.Suite{
		Packages: o.packages, Named: packageOf(o.pattern), Env: env, Flags: goTestFlags, Artifacts: o.artifacts, Stderr: stderr,
		Finished: stderr.Report, Begin: stderr.Begin,
	}
	_, _ = fmt.Fprintln(stderr, "finding the cases and reading the module versions")
	if o.own {
		_, err = s.Module().GoMod(c.Context(), "there is no go.mod here or above: --own runs the cases of the module in the current directory")
	} else {
		err = s.Locate(c.Context())
	}
	if err != nil {
		return nil, unresolved(c, err)
	}
	if err := s.CheckPackages(); err != nil {
		return nil, fmt.Errorf("--packages %w", err)
	}
	if err := s.CheckDirectories(c.Context(), in); err != nil {
		if c.Context().Err() != nil {
			err = errors.New("interrupted, so nothing was run")
		}
		return nil, exitEnvironment(c, err)
	}
	if err := s.CheckFlags(c.Context()); err != nil {
		return nil, err
	}
	if o.own {
		// Without the service's versions, the tests check their versions themselves, and report what to do.
		if deployed, err := changes.ServiceHere(c.Context(), s, true); err == nil {
			s.Pinned = slices.Concat(deployed...)
		}
	}
	return s, nil
}

// packageOf returns the literal prefix of a pattern up to its first slash, or "". A case's name begins with its
// package's.
func packageOf(pattern string) string {
	rest, err := regexp.Compile(strings.TrimPrefix(pattern, "^"))
	if err != nil {
		return ""
	}
	literal, _ := rest.LiteralPrefix()
	return literal[:strings.Index(literal, "/")+1]
}

// check verifies before a run that its artifacts and reports can be written.
func (o *options) check() error {
	if o.artifacts == toStdout {
		return errors.New("--artifacts takes a directory, and cannot write to stdout (-)")
	}
	if o.artifacts != "" {
		if err := os.MkdirAll(o.artifacts, 0o755); err != nil {
			return fmt.Errorf("--artifacts: %w; name a directory that can be created", err)
		}
		f, err := os.CreateTemp(o.artifacts, "*")
		if err == nil {
			_ = f.Close()
			err = os.Remove(f.Name())
		}
		if err != nil {
			return fmt.Errorf("--artifacts: %w; name a writable directory", err)
		}
	}
	return o.output.check()
}

// settingsWith returns the environment variables that the flags set for the tests, and the validated settings that
// result. broker also sets a variable if it has the form NAME=VERSION. flag names its flag in errors.
func (o *options) settingsWith(flag, broker string) (env []string, in settings.Settings, err error) {
	name, release, isChosen := strings.Cut(broker, "=")
	switch {
	case !slices.Contains([]string{"", "auto", "container", "process"}, o.runtime):
		return nil, in, fmt.Errorf("--runtime %q: it takes auto, container or process", o.runtime)
	case !slices.Contains([]string{"", "fast", "full"}, o.profile):
		return nil, in, fmt.Errorf("--profile %q: it takes fast or full", o.profile)
	case isChosen && (release == "" || strings.Contains(release, ",")):
		return nil, in, fmt.Errorf("%s %q: it takes one version", flag, broker)
	}
	for _, v := range [][2]string{{"BACKEND", o.runtime}, {"PROFILE", o.profile}, {strings.ToUpper(name), release}} {
		if v[1] != "" {
			env = append(env, "BROKERFAULT_"+v[0]+"="+v[1])
		}
	}
	in, err = settings.Parse(append(os.Environ(), env...))
	return env, in, errors.Join(err, sweep.CheckSettings(in))
}

// catalogue lists the cases that --case selects for the given clients. If there are none, it lists the selected cases
// of all clients.
func (o *options) catalogue(c *cobra.Command, s *suite.Suite, clients ...string) (results.Catalogue, error) {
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
	cases, err := o.matching(c.Context(), s)
	if err != nil {
		return nil, exitUnlisted(c, err)
	}
	return cases, nil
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
		return nil, noMatch{fmt.Errorf("--case %q matches none of the %d cases%s that begin with %s; %s names them", o.pattern, n, of,
			s.Named, o.listing())}
	}
	s.Named = "" // A test may compose the name from parts.
	return o.matching(ctx, s)
}

func (o *options) listing() string {
	if o.own {
		return "faultgate list --own"
	}
	return "faultgate list"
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
