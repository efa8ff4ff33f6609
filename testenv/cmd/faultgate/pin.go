package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/changes"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/progress"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/repo"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/tool"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/workspace"
)

const pinHelp = `pin updates the replace directives of the tests module in DIRECTORY, or in the current directory, so that go test
builds with the service's versions of the clients and of the modules that they import. It prints what has changed,
names the modules with which the tests do not compile, and updates go.sum and the vendor directory.
Run it after the service's go.mod or the imports of the tests have changed. The commands with --own do not need it.

With --brokerfault, it also moves the module to another revision of brokerfault (docs/reference/ci.md).`

func newPin() *cobra.Command {
	var harness string
	c := &cobra.Command{
		Use:     "pin [flags] [DIRECTORY]",
		Short:   "update a tests module to the client versions of its service",
		Long:    pinHelp,
		Example: "  faultgate pin brokertests\n  faultgate pin -brokerfault main brokertests",
		Args:    arguments(0, 1, "at most one directory"),
		RunE:    func(c *cobra.Command, args []string) error { return pin(c, append(args, ".")[0], harness) },
	}
	c.Flags().StringVar(&harness, "brokerfault", "",
		"move to this brokerfault: a version, branch or commit, MODULE@REVISION, or ./DIRECTORY")
	return c
}

// pin updates the tests module in dir. harness names its new brokerfault, or is empty.
func pin(c *cobra.Command, dir, harness string) error {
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
	before, err := readModuleFiles(root)
	if err != nil {
		return err
	}
	previous := tests.Source(pins.Harness)
	var h repo.Harness
	if harness != "" {
		if h, err = namedHarness(c, tests, harness); err != nil {
			return exitEnvironment(c, fmt.Errorf("--brokerfault: %w", err))
		}
		if err := tests.RequireHarness(h.Source, h.Commit); err != nil {
			return err
		}
	}
	if err := pinAndPrint(c, tests, services, before); err != nil {
		return exitEnvironment(c, errors.Join(err, before.restore()))
	}
	if harness != "" && (h.Dir != "" || previous.Dir != "") { // With a clone on neither side, the step is the same.
		return printCIStep(c, tests, h)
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

// pinAndPrint pins the services' versions, and prints how the module then differs from before.
func pinAndPrint(c *cobra.Command, tests *pins.Module, services []*pins.Module, before moduleFiles) error {
	if err := followServices(c, tests, services); err != nil {
		return err
	}
	after, err := readModuleFiles(tests.Dir)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(c.OutOrStdout(), after.describeSince(before))
	return err
}

const downloading = "downloading the modules that the tests need"

// followServices pins the tests module to the services' versions.
func followServices(c *cobra.Command, tests *pins.Module, services []*pins.Module) error {
	suiteWith := func(stderr io.Writer) *suite.Suite {
		return &suite.Suite{Dir: tests.Dir, Packages: []string{"./..."}, Untidy: true, Stderr: stderr}
	}
	s := suiteWith(c.ErrOrStderr())
	if err := pinClients(c, suiteWith(io.Discard), tests, services); err != nil {
		return err
	}
	tests, err := pins.Load(tests.Dir) // The go command has edited go.mod.
	if err != nil {
		return err
	}
	if err := pinDependencies(c, s, tests); err != nil {
		return err
	}
	if err := chooseTool(c, tests); err != nil {
		return err
	}
	if err := s.Module().Complete(c.Context()); err != nil { // The pinned dependencies may require a module from before its split.
		return err
	}
	return runInModule(c, tests, tests.UpdateCommands("./...")...)
}

// pinClients updates the existing client pins first, and then pins the clients that the tests import, because the
// imports may not resolve while a pin is out of date. It then adds what the tests require to go.mod.
func pinClients(c *cobra.Command, s *suite.Suite, tests *pins.Module, services []*pins.Module) error {
	defer progress.Step(c.ErrOrStderr(), downloading)()
	ctx, clients := c.Context(), tests.PinnedClients()
	if err := tests.PinDependencies(nil); err != nil {
		return err
	}
	if err := tests.Follow(ctx, services, clients); err != nil {
		return err
	}
	imported, _ := s.ClientsInSource(ctx)
	if err := tests.Follow(ctx, services, slices.Concat(clients, imported)); err != nil {
		return err
	}
	return s.Module().Complete(ctx)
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
func pinDependencies(c *cobra.Command, s *suite.Suite, tests *pins.Module) error {
	deployed, err := changes.ServiceOf(c.Context(), s, true, tests.Dir)
	if err != nil {
		return err
	}
	shipped, err := s.Module().DependenciesToPin(c.Context(), slices.Concat(deployed...))
	if err != nil {
		return err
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
