package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"al.essio.dev/pkg/shellescape"
	"github.com/spf13/cobra"
	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/scaffold"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
)

// testsDirectory is where new creates the tests module of a service.
const testsDirectory = "brokertests"

// newClientTest writes the test and says what to run next. In a service, it writes into the tests module, and creates
// that if necessary.
func newClientTest(c *cobra.Command, t scaffold.ClientTest) error {
	module, err := moduleOfPackage(c, t.Dir)
	if err != nil {
		return err
	}
	isService, err := module.NeedsTestsModule()
	if err != nil {
		return fmt.Errorf("find the service of the tests module: %w", err)
	}
	if !isService {
		return addToTestsModule(c, t, module.Dir)
	}
	if !c.Flags().Changed("package") {
		return newTestOfService(c, t, module)
	}
	w, err := writeClientTest(c, t, module.Dir)
	if err != nil {
		return err
	}
	return printNextSteps(c, t, w, module.Dir, nil)
}

// addToTestsModule writes a test into an existing module, and completes its go.mod. If that fails, as it may offline,
// the test stays, and the next steps include the commands that complete the module.
func addToTestsModule(c *cobra.Command, t scaffold.ClientTest, dir string) error {
	w, err := writeClientTest(c, t, dir)
	if err != nil {
		return err
	}
	restore, err := saveModuleFiles(dir)
	if err != nil {
		return err
	}
	incomplete := completeTestsModule(c, dir)
	if incomplete != nil {
		if err := restore(); err != nil {
			return errors.Join(incomplete, err)
		}
		tell(c, "the test is written, but go.mod is not complete: %v", incomplete)
	}
	return printNextSteps(c, t, w, dir, incomplete)
}

// newTestOfService writes a test into the tests module below a service. If it creates that module, and cannot complete
// it, it leaves nothing behind.
func newTestOfService(c *cobra.Command, t scaffold.ClientTest, service *pins.Module) error {
	here, err := os.Getwd()
	if err != nil {
		return err
	}
	dir := filepath.Join(service.Dir, testsDirectory)
	if t.Dir, err = filepath.Rel(here, dir); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
		return addToTestsModule(c, t, dir)
	}
	_ = syscall.Rmdir(dir) // An empty directory is as good as none.
	if err := os.Mkdir(dir, 0o755); errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s exists and is not a module; rename it, or pass --package to write the test into %s", dir, service.Path)
	} else if err != nil {
		return fmt.Errorf("create the tests module: %w", err)
	}
	// go mod tidy raises the version of Go to the lowest one that the requirements allow.
	text := fmt.Sprintf("module %s\n\ngo 1.21\n", modfile.AutoQuote(service.Path+"/"+testsDirectory))
	if err := os.WriteFile(filepath.Join(dir, "go.mod"), []byte(text), 0o644); err != nil {
		return errors.Join(fmt.Errorf("create the tests module: %w", err), os.RemoveAll(dir))
	}
	w, err := writeClientTest(c, t, dir)
	if err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	tell(c, "creating the tests module in %s", t.Dir)
	if err := completeTestsModule(c, dir); err != nil {
		return exitEnvironment(c, errors.Join(fmt.Errorf("create the tests module: %w", err), os.RemoveAll(dir)))
	}
	return printNextSteps(c, t, w, dir, nil)
}

// moduleOfPackage returns the module that has a package, or will have it once its directory exists.
func moduleOfPackage(c *cobra.Command, dir string) (*pins.Module, error) {
	existing := dir
	at, err := os.Stat(existing)
	for ; err != nil && existing != filepath.Dir(existing); at, err = os.Stat(existing) {
		existing = filepath.Dir(existing)
	}
	if err == nil && !at.IsDir() {
		return nil, fmt.Errorf("--package %s: %s is a file; name the directory of a new or existing package", dir, existing)
	}
	gomod, err := (&suite.Suite{Dir: existing}).Module(c.Context())
	if err != nil {
		return nil, err
	}
	module, err := pins.Load(filepath.Dir(gomod))
	if err != nil {
		return nil, fmt.Errorf("the module of the new test: %w", err)
	}
	return module, nil
}

// writeClientTest writes the test into the module in dir, and pins its client.
func writeClientTest(c *cobra.Command, t scaffold.ClientTest, dir string) (scaffold.WrittenTest, error) {
	tests, services, err := loadTestsModule(dir)
	if err != nil {
		return scaffold.WrittenTest{}, err
	}
	owner, client, err := serviceOfNewTest(services, t)
	if err != nil {
		return scaffold.WrittenTest{}, err
	}
	t.Client = client
	w, err := t.Write()
	if err != nil {
		return w, err
	}
	return w, pinService(c, tests, owner, client)
}

// completeTestsModule makes the module in dir require this brokerfault if it has none, and then does what pin does.
func completeTestsModule(c *cobra.Command, dir string) error {
	tests, services, err := loadTestsModule(dir)
	if err == nil && !tests.HasHarness() {
		if err := requireHarness(c, tests); err != nil {
			return err
		}
		tests, services, err = loadTestsModule(dir)
	}
	if err != nil || len(services) == 0 {
		return err
	}
	written, err := followServices(c, tests, services)
	if err != nil {
		return err
	}
	return printPins(c, tests, written)
}

// requireHarness makes a module require the clone or the release that this command was built from.
func requireHarness(c *cobra.Command, tests *pins.Module) error {
	var s suite.Suite
	if err := s.Locate(c.Context()); err != nil {
		return err
	}
	source := pins.Source{Dir: s.Dir}
	if s.Dir == "" {
		return errors.New("this command does not know its source")
	} else if strings.Contains(filepath.Base(s.Dir), "@") { // It is in the module cache.
		source = pins.Source{Version: version()}
	}
	if err := tests.RequireHarness(source); err != nil {
		return err
	}
	return runInModule(c, tests, "go mod tidy")
}

// printNextSteps prints the commands that run a new test in the module in dir. incomplete is why its pins may be missing.
func printNextSteps(c *cobra.Command, t scaffold.ClientTest, w scaffold.WrittenTest, dir string, incomplete error) error {
	tests, services, err := loadTestsModule(dir)
	if err != nil {
		return err
	}
	pkg := filepath.ToSlash(filepath.Clean(t.Dir))
	if filepath.IsLocal(t.Dir) && pkg != "." {
		pkg = "./" + pkg
	}
	var steps []string
	if here, err := new(suite.Suite).Root(); err != nil || here != dir {
		steps = append(steps, "cd "+shellescape.Quote(pkg))
		pkg = "."
	}
	steps = append(steps, tests.SetUpCommands(c.Context())...)
	if in := (suite.Suite{Dir: t.Dir}); !in.Provides(c.Context()) {
		update := tests.UpdateCommands(pkg)
		if len(update) == 0 { // a workspace that lacks the client
			update = []string{"go get -t " + shellescape.Quote(pkg)}
		}
		steps = append(steps, update...)
	}
	if incomplete != nil && len(services) > 0 {
		steps = append(steps, "faultgate pin")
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
func serviceOfNewTest(services []*pins.Module, t scaffold.ClientTest) (*pins.Module, string, error) {
	client, err := t.Module()
	if err != nil {
		return nil, "", err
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
			tell(c, "warning: %s contains production code. Importing testenv there can raise the client versions that you ship. "+
				"To get a tests module, run new without --package, and without brokerfault in the service's go.mod", tests.Path)
		}
		return nil
	}
	if _, err := tests.Pin(c.Context(), owner, client); err != nil {
		return fmt.Errorf("pin the versions of %s: %w", owner.Path, err)
	}
	if owner.PathOf(client) == "" {
		tell(c, "warning: %s does not require %s, so its version is not pinned", owner.Path, client)
	}
	return nil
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
