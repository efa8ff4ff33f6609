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
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/progress"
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
			"Run it after the service's go.mod or the imports of the tests have changed. The commands with --own do not need it.",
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
	if err := requireGo(c); err != nil {
		return err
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
	if err := pinAndPrint(c, tests, services); err != nil {
		return exitEnvironment(c, errors.Join(err, restore()))
	}
	return nil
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

func pinAndPrint(c *cobra.Command, tests *pins.Module, services []*pins.Module) error {
	written, err := followServices(c, tests, services)
	if err != nil {
		return err
	}
	gomod := filepath.Join(tests.Dir, "go.mod")
	_, err = fmt.Fprintf(c.OutOrStdout(), "%s follows its service:\n\n  replace %s\n\n", gomod, strings.Join(written, "\n  replace "))
	return err
}

const downloading = "downloading the modules that the tests need"

// followServices pins the tests module to the services' versions, and returns the replace directives.
func followServices(c *cobra.Command, tests *pins.Module, services []*pins.Module) ([]string, error) {
	s := &suite.Suite{Dir: tests.Dir, Packages: []string{"./..."}, Untidy: true, Stderr: io.Discard}
	ofClients, err := pinClients(c, s, tests, services)
	if err != nil {
		return nil, err
	}
	if tests, err = pins.Load(tests.Dir); err != nil { // The go command has edited go.mod.
		return nil, err
	}
	ofDependencies, err := pinDependencies(c, s, tests)
	if err != nil {
		return nil, err
	}
	if err := chooseTool(c, tests); err != nil {
		return nil, err
	}
	if err := s.Complete(c.Context()); err != nil { // The pinned dependencies may require a module from before its split.
		return nil, err
	}
	return append(ofClients, ofDependencies...), runInModule(c, tests, tests.UpdateCommands("./...")...)
}

// pinClients updates the existing client pins first, and then pins the clients that the tests import, because the
// imports may not resolve while a pin is out of date. It then adds what the tests require to go.mod.
func pinClients(c *cobra.Command, s *suite.Suite, tests *pins.Module, services []*pins.Module) ([]string, error) {
	defer progress.Step(c.ErrOrStderr(), downloading)()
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
	return written, s.Complete(ctx)
}

// chooseTool makes the module's tool the launcher, which no pin can break. A module with a vendor directory gets the
// command itself if that compiles with the pins, because the launcher needs the module cache.
func chooseTool(c *cobra.Command, tests *pins.Module) error {
	declared := tests.Tool()
	if declared == "" {
		return nil
	}
	chosen := pins.Launcher
	if tests.IsVendored() && compilesCommand(c, tests) {
		chosen = pins.Command
	} else if declared != chosen && !hasLauncher(c, tests) {
		return nil
	}
	if chosen == declared && !tests.IsVendored() { // Compiling the command may have added requirements.
		return nil
	}
	if err := tests.SetTool(chosen); err != nil {
		return err
	}
	return runInModule(c, tests, "go mod tidy -e")
}

// hasLauncher reports whether the release of brokerfault that a module requires has the launcher.
func hasLauncher(c *cobra.Command, tests *pins.Module) bool {
	return runInModule(c, tests, "go list -mod=readonly -find "+pins.Launcher) == nil
}

func compilesCommand(c *cobra.Command, tests *pins.Module) bool {
	defer progress.Step(c.ErrOrStderr(), "compiling the command for the vendor directory")()
	return runInModule(c, tests, "go list -mod=mod -export "+pins.Command) == nil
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
	shipped, err := s.DependenciesToPin(c.Context(), slices.Concat(deployed...))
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
