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

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/comparison"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
)

// options are the flags that several commands have.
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

// addCases adds what picks the cases.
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

// suite is the module of brokerfault, or the one that the command runs in if its own cases
// are wanted. What is wrong with the flags is reported now, before anything slow.
func (o *options) suite(c *cobra.Command, goTestFlags []string) (*suite.Suite, error) {
	env, err := o.testVariables()
	if err != nil {
		return nil, err
	}
	// What every test would say, after it was built.
	in, err := settings.Parse(append(os.Environ(), env...))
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
	stderr := o.newDisplay(c)
	s := &suite.Suite{
		Packages: o.packages, Named: packageOf(o.pattern), Env: env, Flags: goTestFlags, Artifacts: o.artifacts, Stderr: stderr,
		Finished: stderr.Report, Begin: stderr.Begin,
	}
	_, _ = fmt.Fprintln(stderr, "find the cases and read the module versions")
	find := s.Locate
	if o.own {
		find = s.Here
	}
	if err := find(c.Context()); err != nil {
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
		if deployed, err := comparison.ServiceHere(c.Context(), s, true); err == nil {
			s.Pinned = slices.Concat(deployed...)
		}
	}
	return s, nil
}

// packageOf returns the text up to the first slash that the names of all matching cases have, or
// nothing. A case is named after its package.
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
		if err != nil {
			return fmt.Errorf("--artifacts: %w; name a writable directory", err)
		}
		_ = f.Close()
		if err := os.Remove(f.Name()); err != nil {
			return fmt.Errorf("--artifacts: %w; name a writable directory", err)
		}
	}
	return o.output.check()
}

// testVariables is what the flags add to the environment of go test.
func (o *options) testVariables() ([]string, error) {
	var env []string
	switch o.runtime {
	case "":
	case "auto", "container", "process":
		env = append(env, "BROKERFAULT_BACKEND="+o.runtime)
	default:
		return nil, fmt.Errorf("--runtime %q: it takes auto, container or process", o.runtime)
	}
	switch o.profile {
	case "":
	case "fast", "full":
		env = append(env, "BROKERFAULT_PROFILE="+o.profile)
	default:
		return nil, fmt.Errorf("--profile %q: it takes fast or full", o.profile)
	}
	return env, nil
}

// exitEnvironment prints the problem that prevented a verdict, and returns its exit code.
func exitEnvironment(c *cobra.Command, err error) error {
	complain(c.ErrOrStderr(), fmt.Errorf("environment: %w", err))
	return explained{exit(results.ExitEnvironment), err}
}

// exitNothing prints why nothing ran, and returns its exit code.
func exitNothing(c *cobra.Command, err error) error {
	complain(c.ErrOrStderr(), err)
	return explained{exit(results.ExitNothingRan), err}
}

// explained is an exit code whose reason was printed.
type explained struct {
	exit
	reason error
}

func (e explained) Unwrap() error { return e.exit }

// rejectRunFlag returns an error if -run follows --. what names the command or flag that selects the tests.
func rejectRunFlag(goTestFlags []string, what string) error {
	if slices.ContainsFunc(goTestFlags, isRunFlag) {
		return fmt.Errorf("-run after -- cannot be used with %s: name the case with --case", what)
	}
	return nil
}

// isRunFlag reports whether a flag of go test is -run.
func isRunFlag(flag string) bool {
	name, _, _ := strings.Cut(strings.TrimLeft(flag, "-"), "=")
	return strings.HasPrefix(flag, "-") && (name == "run" || name == "test.run")
}

// endAtSignal ends this process at an interrupt, for a command that has nothing to finish. The
// caller calls done when it returns.
func endAtSignal(c *cobra.Command) (done func() bool) {
	return context.AfterFunc(c.Context(), func() {
		complain(c.ErrOrStderr(), errors.New("interrupted"))
		os.Exit(results.ExitEnvironment)
	})
}

// arguments requires from least to most arguments, none of them empty. what describes them in the error.
func arguments(least, most int, what string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) < least || len(args) > most {
			return fmt.Errorf("%s takes %s", c.Name(), what)
		}
		if slices.Contains(args, "") {
			return fmt.Errorf("an argument is empty; check for an unset shell variable. %s takes %s", c.Name(), what)
		}
		return nil
	}
}

// code returns an exit code as an error, or nil for 0.
func code(n int) error {
	if n == results.ExitOK {
		return nil
	}
	return exit(n)
}
