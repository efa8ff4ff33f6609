package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/comparison"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/outfile"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/tool"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/workspace"
)

func newPin() *cobra.Command {
	return &cobra.Command{
		Use:   "pin [DIRECTORY]",
		Short: "update a tests module to the client versions of its service",
		Long: "pin updates the replace directives of the tests module in DIRECTORY, or in the current directory, so that go test\n" +
			"builds with the service's versions of the clients and of the modules that they import. It names the modules with\n" +
			"which the tests do not compile, and updates go.sum and the vendor directory.\n" +
			"Run it after the service's go.mod has changed. The commands with --own do not need it.",
		Example: "  faultgate pin brokertests",
		Args:    arguments(0, 1, "at most one directory"),
		RunE:    pin,
	}
}

func pin(c *cobra.Command, args []string) error {
	dir := append(args, ".")[0]
	if at, err := os.Stat(dir); err != nil || !at.IsDir() {
		return fmt.Errorf("%q is not a directory", dir)
	}
	root, err := workspace.Root(dir)
	if err != nil || root == "" {
		return errors.Join(errors.New("there is no go.mod in the directory or above it"), err)
	}
	tests, services, err := loadTestsModule(root)
	if err != nil {
		return err
	}
	if len(services) == 0 {
		return fmt.Errorf("%s is not the tests module of a service; name the directory of that module", tests.Path)
	}
	restore, err := saveModuleFiles(root)
	if err != nil {
		return err
	}
	written, err := followServices(c, tests, services)
	if err != nil {
		return exitEnvironment(c, errors.Join(err, restore()))
	}
	return printPins(c, tests, written)
}

// loadTestsModule returns the module in a directory, and the services that it tests.
func loadTestsModule(dir string) (tests *pins.Module, services []*pins.Module, err error) {
	if tests, err = pins.Load(dir); err != nil {
		return nil, nil, err
	}
	if services, err = tests.Services(); err != nil {
		return nil, nil, fmt.Errorf("find the service of the tests module: %w", err)
	}
	return tests, services, nil
}

func printPins(c *cobra.Command, tests *pins.Module, written []string) error {
	gomod := filepath.Join(tests.Dir, "go.mod")
	_, err := fmt.Fprintf(c.OutOrStdout(), "%s follows its service:\n\n  replace %s\n\n", gomod, strings.Join(written, "\n  replace "))
	return err
}

// followServices pins the tests module to the services' versions. It updates the existing client pins first, and then
// pins the clients that the tests import, because the imports may not resolve while a pin is out of date.
func followServices(c *cobra.Command, tests *pins.Module, services []*pins.Module) ([]string, error) {
	s := &suite.Suite{Dir: tests.Dir, Packages: []string{"./..."}, Untidy: true, Stderr: io.Discard}
	ctx, clients := c.Context(), tests.PinnedClients()
	if _, err := tests.PinDependencies(nil); err != nil {
		return nil, err
	}
	if _, err := tests.Follow(ctx, services, clients); err != nil {
		return nil, err
	}
	imported, _ := s.ClientsInSource(ctx)
	written, err := tests.Follow(ctx, services, slices.Concat(clients, imported))
	if err != nil {
		return nil, err
	}
	ofDependencies, err := pinDependencies(c, s, tests)
	if err != nil {
		return nil, err
	}
	return append(written, ofDependencies...), runInModule(c, tests, tests.UpdateCommands("./...")...)
}

func runInModule(c *cobra.Command, tests *pins.Module, commands ...string) error {
	for _, command := range commands {
		cmd := tool.Go(c.Context(), tests.Dir, nil, strings.Fields(command)[1:]...)
		if !tests.InWorkspace() {
			cmd.Env = append(cmd.Environ(), "GOWORK=off")
		}
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w\n%s", command, err, strings.TrimSpace(string(out)))
		}
	}
	return nil
}

// pinDependencies pins the modules that the clients import, and names those that it cannot.
func pinDependencies(c *cobra.Command, s *suite.Suite, tests *pins.Module) ([]string, error) {
	s.Stderr = c.ErrOrStderr()
	deployed, err := comparison.ServiceOf(c.Context(), s, true, tests.Dir)
	if err != nil {
		return nil, err
	}
	shipped, err := s.ShippedDependencies(c.Context(), slices.Concat(deployed...))
	if err != nil {
		return nil, err
	}
	var dependencies []pins.Dependency
	for _, d := range shipped {
		if tests.InWorkspace() {
			tell(c, "not pinned: %s %s, because a pin in a workspace would hold back the service too", d.Module, d.Version)
		} else {
			dependencies = append(dependencies, d.Dependency())
		}
	}
	return tests.PinDependencies(dependencies)
}

// saveModuleFiles returns a function that restores the current content of a module's go.mod and go.sum.
func saveModuleFiles(dir string) (restore func() error, err error) {
	gomod, err := os.ReadFile(filepath.Join(dir, "go.mod"))
	sum, noSum := os.ReadFile(filepath.Join(dir, "go.sum"))
	return func() error {
		err := outfile.Write(filepath.Join(dir, "go.mod"), gomod)
		if errors.Is(noSum, fs.ErrNotExist) {
			return errors.Join(err, os.RemoveAll(filepath.Join(dir, "go.sum")))
		} else if noSum == nil {
			err = errors.Join(err, outfile.Write(filepath.Join(dir, "go.sum"), sum))
		}
		return err
	}, err
}
