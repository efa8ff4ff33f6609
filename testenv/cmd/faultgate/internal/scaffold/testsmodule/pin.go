package testsmodule

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate/changes"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/repo"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/progress"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
)

// Pin updates the tests module in dir. harness names its new brokerfault, or is empty.
func (e Editor) Pin(ctx context.Context, dir, harness string) error {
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
		if h, err = e.namedHarness(ctx, tests, harness); err != nil {
			return results.EnvironmentError{Err: fmt.Errorf("--brokerfault: %w", err)}
		}
		if err := tests.RequireHarness(h.Source, h.Commit); err != nil {
			return err
		}
	}
	if err := e.pinAndPrint(ctx, tests, services, before); err != nil {
		return results.EnvironmentError{Err: errors.Join(err, before.restore())}
	}
	// The CI step changes only if the module took brokerfault from a clone before, or does so now.
	if harness != "" && (h.Dir != "" || previous.Dir != "") {
		return e.printCIStep(tests, h)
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
func (e Editor) pinAndPrint(ctx context.Context, tests *pins.Module, services []*pins.Module, before moduleFiles) error {
	if err := e.followServices(ctx, tests, services); err != nil {
		return err
	}
	after, err := readModuleFiles(tests.Dir)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(e.Stdout, after.describeSince(before))
	return err
}

const downloading = "downloading the modules that the tests need"

// followServices pins the tests module to the services' versions.
func (e Editor) followServices(ctx context.Context, tests *pins.Module, services []*pins.Module) error {
	if err := tests.RaiseGoLine(services); err != nil {
		return err
	}
	s := suite.Suite{Dir: tests.Dir, Packages: []string{"./..."}, Untidy: true, Stderr: e.Stderr}
	if err := e.pinClients(ctx, s.WithoutMessages(), tests, services); err != nil {
		return err
	}
	tests, err := pins.Load(tests.Dir) // The go command has edited go.mod.
	if err != nil {
		return err
	}
	if err := e.pinDependencies(ctx, s, tests); err != nil {
		return err
	}
	if err := e.chooseTool(ctx, tests); err != nil {
		return err
	}
	if err := s.Module().Complete(ctx); err != nil { // The pinned dependencies may require a module from before its split.
		return err
	}
	if err := runInModule(ctx, tests, tests.UpdateCommands("./...")...); err != nil {
		return err
	}
	return e.pinGodebug(ctx, tests.Dir)
}

// pinGodebug gives the tests module in dir the GODEBUG defaults of its service, and names those that it cannot. It has to
// come last, because the go command may raise the module's go line.
func (e Editor) pinGodebug(ctx context.Context, dir string) error {
	settings, exceptions, err := changes.GodebugOf(ctx, dir)
	if err != nil {
		return err
	}
	for _, exception := range exceptions {
		e.tell("%s", exception)
	}
	tests, err := pins.Load(dir)
	if err != nil {
		return err
	}
	return tests.PinGodebug(settings)
}

// pinClients updates the existing client pins first, and then pins the clients that the tests import, because the
// imports may not resolve while a pin is out of date. It then adds what the tests require to go.mod.
func (e Editor) pinClients(ctx context.Context, s suite.Suite, tests *pins.Module, services []*pins.Module) error {
	defer progress.Step(e.Stderr, downloading)()
	clients := tests.PinnedClients()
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
func (e Editor) chooseTool(ctx context.Context, tests *pins.Module) error {
	declared := tests.Tool()
	if declared == "" {
		return nil
	}
	chosen := pins.Launcher
	if tests.IsVendored() && e.compilesCommand(ctx, tests) {
		chosen = pins.Command
	} else if declared != chosen && !hasLauncher(ctx, tests) {
		return nil
	}
	if chosen == declared && !tests.IsVendored() { // Compiling the command may have added requirements.
		return nil
	}
	if err := tests.SetTool(chosen); err != nil {
		return err
	}
	return runInModule(ctx, tests, "go mod tidy -e")
}

// hasLauncher reports whether the release of brokerfault that a module requires has the launcher.
func hasLauncher(ctx context.Context, tests *pins.Module) bool {
	return runInModule(ctx, tests, "go list -mod=readonly -find "+pins.Launcher) == nil
}

func (e Editor) compilesCommand(ctx context.Context, tests *pins.Module) bool {
	defer progress.Step(e.Stderr, "compiling the command for the vendor directory")()
	return runInModule(ctx, tests, "go list -mod=mod -export "+pins.Command) == nil
}

func runInModule(ctx context.Context, tests *pins.Module, commands ...string) error {
	for _, command := range commands {
		cmd := gocmd.Command(ctx, tests.Dir, nil, strings.Fields(command)[1:]...)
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
func (e Editor) pinDependencies(ctx context.Context, s suite.Suite, tests *pins.Module) error {
	following, clients, err := changes.WithServiceOf(ctx, s, tests.Dir)
	if err != nil {
		return err
	}
	shipped, err := following.Module().DependenciesToPin(ctx, slices.Concat(clients...))
	if err != nil {
		return err
	}
	var dependencies []pins.Dependency
	for _, d := range shipped {
		if tests.InWorkspace() {
			e.tell("not pinned: %s %s, because a pin in a workspace would hold back the service too", d.Module, d.Version)
		} else {
			dependencies = append(dependencies, d.Dependency())
		}
	}
	return tests.PinDependencies(dependencies)
}
