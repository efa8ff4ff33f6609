package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"

	"al.essio.dev/pkg/shellescape"
	"github.com/spf13/cobra"
	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gocmd"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/progress"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/repo"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/scaffold"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/servicefile"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

const newHelp = `With --client, new writes a test of that library, which is one of
  %s

In a service's directory, it writes the test into the module brokertests. It creates that module if necessary, and
pins the service's versions in it as pin does. The service's go.mod stays as it is. In a module that already requires
brokerfault, it writes into the current directory. --package names another directory.

With --issue, --claim or --kind, the test is the skeleton of a case. It compiles, and fails at the call that you
fill in (docs/writing-cases.md). --kind says whose bug the case is about:
  producer   a producer, or any other client that makes calls, is kept busy during a fault (the default)
  consumer   a consumer has to handle numbered messages through a fault
  broker     the client is only a tool, and the broker has to respond correctly
In a checkout of brokerfault, --package and --name are enough for a case, and a missing package is created.

With --client alone, the test runs all claims and the sweep. It runs as it is; then call your wrapper in it
(docs/conformance.md).

With --trial, it writes one trial or schedule as a standalone case. The case uses the client of the
package's sweep or exploration, or the library that --client names.

Without flags, it writes faultgate.yaml, a commented template for faultgate service (docs/service.md).`

const newExamples = `  faultgate new --client sarama --name scaler-follows-coordinator --issue https://example.com/incidents/17
  faultgate new --client franz-go --kind consumer --name rebalance --issue https://example.com/incidents/18
  faultgate new --client github.com/IBM/sarama --name orders-bus
  faultgate new --trial start.offset-fetch.not-coordinator.once`

func newNew() *cobra.Command {
	var k scaffold.Case
	var client, trial string
	c := &cobra.Command{
		Use:     "new [flags]",
		Short:   "write a case, a test of your wrapper, or the file of a service",
		Long:    fmt.Sprintf(newHelp, strings.Join(scaffold.Clients(), "\n  ")),
		Example: newExamples,
		Args:    arguments(0, 0, "flags only"),
		RunE: func(c *cobra.Command, _ []string) error {
			if c.Flags().NFlag() == 0 {
				return newServiceFile(c)
			}
			if err := requireGo(c); err != nil {
				return err
			}
			test := scaffold.ClientTest{
				Dir: cmp.Or(k.Package, "."), Client: client, Name: k.Name, Trial: trial, Issue: k.Issue, Claim: k.Claim, Kind: k.Kind,
			}
			switch {
			case trial != "" && test.IsCase():
				return errors.New("--kind, --issue and --claim cannot be used with --trial, whose claim is predefined")
			case trial != "":
				return newTrialTest(c, test)
			case client != "":
				return newClientTest(c, test)
			}
			if k.Package == "" || k.Name == "" {
				return errors.New("name your library with --client; without it, --package and --name are both needed")
			}
			root, err := repo.Writable(c.Context(), c.ErrOrStderr())
			if err != nil {
				return err
			}
			if !isBelow(root, ".") {
				return fmt.Errorf("without --client it writes into the scenario packages of brokerfault, in its checkout, %s: for a case in a module of your own, "+
					"name the library with --client, and the incident with --issue or --claim", root)
			}
			k.Root = root
			written, err := k.Write()
			if err != nil {
				return err
			}
			file, err := filepath.Rel(root, written.File)
			if err != nil {
				return fmt.Errorf("name the new file: %w", err)
			}
			_, err = fmt.Fprintf(c.OutOrStdout(), nextSteps, written.Case, filepath.ToSlash(file), written.Test, k.Package, written.Red)
			return err
		},
	}
	f := c.Flags()
	f.StringVar(&client, "client", "", "the client's module, like github.com/segmentio/kafka-go")
	f.StringVar(&trial, "trial", "", "the name of a trial as sweep prints it, or a schedule as explore does")
	f.StringVar(&k.Package, "package", "", "the directory of the package, by default this one or a service's brokertests; "+
		"without --client or --trial, a scenario package")
	f.StringVar(&k.Name, "name", "", "the case's name, or that of your wrapper: lower-case words with hyphens between, like unconfirmed-commit or orders-bus")
	f.StringVar(&k.Issue, "issue", "", "the URL of the public report, if there is one")
	f.StringVar(&k.Claim, "claim", "", "a sentence: what must hold")
	f.Var(&k.Kind, "kind", "whose bug the case is about: producer (the default), consumer or broker")
	return c
}

// nextSteps is a format string for the case, file, test and package, and the arguments that show the case red.
const nextSteps = `%[1]s is in %[2]s. It compiles, and fails with what is to do first.

Next:
  1. Fill in the call and the fault, and run it:
       go test -count=1 -v -run '^%[3]s$' ./%[4]s
  2. See it red with a version that has the bug, and green with one that has the fix:
       go tool faultgate %[5]s
  3. List the versions that you ran in the case's KnownBad and KnownGood. A known-bad version also needs an entry in
     testenv/cmd/faultgate/internal/findings/reproduced; CONTRIBUTING.md shows both.
  4. Run all listed versions, and check that the case detects a stall:
       go tool faultgate controls -own -case '^%[1]s$' -record testenv/testdata/trackrecord.json
  5. Update the generated files:
       go generate ./testenv/cmd/faultgate
`

func newServiceFile(c *cobra.Command) error {
	if err := servicefile.Create(); err != nil {
		return err
	}
	_, err := fmt.Fprintf(c.OutOrStdout(), "Describe your service in %s, then run:\n  faultgate service -f %[1]s\n", servicefile.Name)
	return err
}

// newTrialTest writes a standalone case for a trial: with the client of the package's sweep, or with the adapter of a
// library. The trial's whole case name, PKG/sweep/CLIENT/TRIAL, also names the client.
func newTrialTest(c *cobra.Command, t scaffold.ClientTest) error {
	subject := ""
	if sweepCase, trial, is := sweep.SplitCase(t.Trial); is {
		subject, t.Trial = path.Base(sweepCase), trial.String()
	}
	if _, err := sweep.Parse(t.Trial); err != nil {
		return fmt.Errorf("--trial: %w", err)
	}
	if t.Client != "" {
		return newClientTest(c, t)
	}
	w, err := scaffold.TrialTest{Dir: t.Dir, Trial: t.Trial, Name: cmp.Or(t.Name, subject)}.Write()
	if errors.Is(err, scaffold.ErrNoSweep) {
		t.Client = subject
		if _, unknown := t.Module(); unknown != nil {
			return fmt.Errorf("%w: name the sweep's directory with --package, or a library with --client", err)
		}
		return newClientTest(c, t)
	}
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(c.OutOrStdout(),
		"%[1]s is in %[2]s. Run it in that directory:\n\n  go test -count=1 -v -run '^%[1]s$'\n", w.Test, w.File)
	return err
}

// testsDirectory is where new creates a service's tests module, the separate Go module for its brokerfault tests.
const testsDirectory = "brokertests"

// newClientTest writes a test of a client library, and prints what to run next. In a service, it writes into the tests
// module, which it creates if necessary.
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
	before, err := readModuleFiles(dir)
	if err != nil {
		return err
	}
	w, err := writeClientTest(c, t, dir)
	if err != nil {
		return err
	}
	pinned, err := readModuleFiles(dir)
	if err != nil {
		return err
	}
	incomplete := completeTestsModule(c, dir, before)
	if incomplete != nil {
		if err := pinned.restore(); err != nil {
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
	_ = syscall.Rmdir(dir) // Remove the directory if it is empty.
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
	_, _ = fmt.Fprintln(c.ErrOrStderr(), escape.Terminal("creating the tests module in "+t.Dir))
	if err := completeTestsModule(c, dir, moduleFiles{}); err != nil {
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
	const missing = "there is no go.mod here or above; run this in your service's directory, or create a module with go mod init"
	gomod, err := gocmd.Runner{Dir: existing}.GoMod(c.Context(), missing)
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
	if owner != nil {
		t.Version = owner.Source(client).Version
	}
	w, err := t.Write()
	if err != nil {
		return w, err
	}
	return w, pinService(c, tests, owner, client)
}

// completeTestsModule adds a missing requirement of brokerfault to the module in dir, and then pins the service's
// versions as faultgate pin does. It prints how the module differs from before.
func completeTestsModule(c *cobra.Command, dir string, before moduleFiles) error {
	tests, services, err := loadTestsModule(dir)
	if err != nil {
		return err
	}
	var harness repo.Harness
	isNew := !tests.HasHarness()
	if isNew {
		if harness, err = ownHarness(c); err != nil {
			return err
		}
		if err := tests.RequireHarness(harness.Source, harness.Commit); err != nil {
			return err
		}
	}
	if len(services) > 0 {
		err = pinAndPrint(c, tests, services, before)
	} else if isNew {
		done := progress.Step(c.ErrOrStderr(), downloading)
		err = runInModule(c, tests, "go mod tidy")
		done()
	}
	if err != nil || !isNew {
		return err
	}
	return printCIStep(c, tests, harness)
}

// printNextSteps prints the commands that run a new test in the module in dir. incomplete is the error from completing
// that module's go.mod, or nil.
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
	if here, err := workspace.Root("."); err != nil || here != dir {
		steps = append(steps, "cd "+shellescape.Quote(pkg))
		pkg = "."
	}
	steps = append(steps, tests.SetUpCommands(c.Context())...)
	if in := (gocmd.Runner{Dir: t.Dir}); !in.Provides(c.Context()) {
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
	case t.Kind == scaffold.Broker:
		next += aboutCases + aboutBrokerCases
	case t.IsCase():
		next += aboutCases + aboutClientCases
	case t.Trial == "":
		next += aboutClientTests
	}
	update := "go mod tidy"
	if len(services) > 0 {
		update = tests.Faultgate() + " pin"
	}
	_, err = fmt.Fprintf(c.OutOrStdout(), next,
		w.Test, filepath.ToSlash(w.File), strings.Join(steps, "\n  "), tests.Faultgate(), update, w.Red)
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

// pinService pins the versions of owner, the service, in the tests module. It warns if the test will not get them.
func pinService(c *cobra.Command, tests, owner *pins.Module, client string) error {
	if owner == nil {
		if !pins.IsBrokerfault(tests.Path) && tests.HasProductionCode() {
			tell(c, "warning: %s contains production code. Importing testenv there can raise the client versions that you ship. "+
				"To get a tests module, run new without --package, and without brokerfault in the service's go.mod", tests.Path)
		}
		return nil
	}
	if err := tests.Pin(c.Context(), owner, client); err != nil {
		return fmt.Errorf("pin the versions of %s: %w", owner.Path, err)
	}
	if owner.PathOf(client) == "" {
		tell(c, "warning: %s does not require %s, so its version is not pinned", owner.Path, client)
	}
	return nil
}

// nextClientSteps is a format string for the test, the file and the commands that run the test. The texts that continue
// it also take the words that start faultgate, the command that updates go.mod, and the arguments that show a case red.
const nextClientSteps = `%[1]s is in %[2]s. Run it on real brokers:

  %[3]s
`

const aboutCases = `
It fails until you fill in the call. Whenever you have imported another package, such as your service's code, run:

  %[5]s
`

const aboutBrokerCases = `
Then see it red on a release of the broker that has the bug, and green on one that has the fix:

  %[4]s %[6]s
`

const aboutClientCases = `
After the first green run, check that the case can detect a stall:

  %[4]s controls -own

Then see it red, on the revision of your code that had the incident, or with the library's bad and fixed versions:

  %[4]s run -own -at REVISION
  %[4]s %[6]s
`

const aboutClientTests = `
Each claim is a subtest; -run '^%[1]s$/^NAME$' runs one of them.
%[1]sSweep fails each request in turn; %[4]s sweep -own runs it and summarizes the trials.
To test your wrapper, call it in Produce and Consume. After importing its package, run %[5]s.
`
