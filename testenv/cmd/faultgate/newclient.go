package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"al.essio.dev/pkg/shellescape"
	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/scaffold"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
)

// newClientTest writes the test and says what to run next.
func newClientTest(c *cobra.Command, t scaffold.ClientTest) error {
	// The directory may be a module of its own, or not be there yet.
	there := t.Dir
	at, err := os.Stat(there)
	for ; err != nil && there != filepath.Dir(there); at, err = os.Stat(there) {
		there = filepath.Dir(there)
	}
	if err == nil && !at.IsDir() {
		return fmt.Errorf("--package %s: %s is a file; name the directory of a package, there or to be made", t.Dir, there)
	}
	in := suite.Suite{Dir: there, Stderr: io.Discard}
	module, err := in.Module(c.Context())
	if err != nil {
		return err
	}
	tests, err := pins.Load(filepath.Dir(module))
	if err != nil {
		return fmt.Errorf("the module of the new test: %w", err)
	}
	owner, client, err := serviceOfNewTest(tests, t)
	if err != nil {
		return err
	}
	t.Client = client
	w, err := t.Write()
	if err != nil {
		return err
	}
	if err := pinService(c, tests, owner, client); err != nil {
		return err
	}
	pkg := filepath.ToSlash(filepath.Clean(t.Dir))
	if filepath.IsLocal(t.Dir) && pkg != "." {
		pkg = "./" + pkg
	}
	var steps []string
	here := suite.Suite{Stderr: io.Discard}
	if at, err := here.Module(c.Context()); err != nil || at != module {
		steps = append(steps, "cd "+shellescape.Quote(pkg))
		pkg = "."
	}
	if in.Dir = t.Dir; !in.Provides(c.Context()) {
		update := tests.UpdateCommands(pkg)
		if len(update) == 0 { // a workspace that lacks the client
			update = []string{"go get -t " + shellescape.Quote(pkg)}
		}
		steps = append(steps, update...)
	}
	steps = append(steps, fmt.Sprintf("go test -count=1 -timeout 30m -v -run '^%s$' %s", w.Test, shellescape.Quote(pkg)))
	next := nextClientSteps
	switch {
	case t.IsCase():
		next += aboutCases
	case t.Trial == "":
		next += aboutClientTests
	}
	_, err = fmt.Fprintf(c.OutOrStdout(), next, w.Test, filepath.ToSlash(w.File), strings.Join(steps, "\n  "))
	return err
}

// serviceOfNewTest returns the service that a new test is for, or nil, and the module path of the client to import.
// A library's short name stands for the path that the service uses.
func serviceOfNewTest(tests *pins.Module, t scaffold.ClientTest) (*pins.Module, string, error) {
	client, err := t.Module()
	if err != nil {
		return nil, "", err
	}
	services, err := tests.Services()
	if err != nil {
		return nil, "", fmt.Errorf("find the service of the tests module: %w", err)
	}
	for _, s := range services {
		switch path := s.PathOf(client); {
		case path == "":
		case path != client && t.Client == client:
			return nil, "", fmt.Errorf("the service %s does not use %s: pass --client %s", s.Path, client, path)
		default:
			return s, path, nil
		}
	}
	if len(services) > 0 {
		return services[0], client, nil
	}
	return nil, client, nil
}

// pinService pins the service's versions in the tests module, and warns where the test will not have them.
func pinService(c *cobra.Command, tests, owner *pins.Module, client string) error {
	if owner == nil {
		if !pins.IsBrokerfault(tests.Path) && tests.HasProductionCode() {
			c.PrintErrf("faultgate: warning: %s contains production code. Importing testenv there can raise the client versions "+
				"that you ship; put the tests in a separate module, as docs/conformance.md shows\n", tests.Path)
		}
		return nil
	}
	pins, err := tests.Pin(c.Context(), owner, client)
	if err != nil {
		return fmt.Errorf("pin the versions of %s: %w", owner.Path, err)
	}
	if owner.PathOf(client) == "" {
		c.PrintErrf("faultgate: warning: %s does not require %s, so its version is not pinned\n", owner.Path, client)
	}
	if len(pins) > 0 {
		_, err = fmt.Fprintf(c.OutOrStdout(), "go.mod now follows the service %s:\n\n  replace %s\n\n", owner.Path, strings.Join(pins, "\n  replace "))
	}
	return err
}

// nextClientSteps takes the test, the file and the commands.
const nextClientSteps = `%[1]s is in %[2]s. Run it on real brokers:

  %[3]s
`

const aboutCases = `
It fails until you fill in the call. After the first green run, check that it can detect a stall:

  go tool faultgate controls -own

Then see it red on the code that had the incident:

  go tool faultgate run -own -at REVISION
`

const aboutClientTests = `
Each claim is a subtest; -run '^%[1]s$/^NAME$' runs one of them.
%[1]sSweep fails each request in turn; faultgate sweep -own runs it and summarizes the trials.
To test your wrapper, call it in Produce and Consume. After importing its package, run go mod tidy.
`
