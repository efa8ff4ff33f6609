package main

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/repo"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/scaffold"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/scaffold/testsmodule"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/service"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
)

const newHelp = `With --client, new writes a test of that library, which is one of
  %s
Without --client, it takes the library that the module or its service uses. For a case, --client can also be a wrapper:
a module that the service requires, or one of its packages.

In a service's directory, it writes the test into the module brokertests. It creates that module if necessary, and
pins the service's versions in it as pin does. The service's go.mod stays as it is. In a module that already requires
brokerfault, it writes into the current directory. --package names another directory.

With --issue, --claim or --kind, the test is the skeleton of a case. It compiles, and fails at the call that you
fill in (docs/writing-cases.md). --kind says whose bug the case is about:
  producer   a producer has to store each acknowledged message through outages and lost responses (the default)
  consumer   a consumer has to handle numbered messages through an outage, a redeployment and a kill
  broker     the client is only a tool, and the broker has to respond correctly
A consumer's case runs the service's main package as a program, if one uses the library. To choose another main
package, or a package whose function the case calls, name it with --client.
Where no Go module uses one of the libraries, or with --broker, a consumer's case runs a command in any language.
In a checkout of brokerfault, --package and --name are enough for a case, and a missing package is created.

With --client alone, the test runs all claims and the sweep. It runs as it is; then call your wrapper in it
(docs/conformance.md).

With --trial, it writes one trial or schedule as a standalone case. The case uses the client of the
package's sweep or exploration, or the library that --client names.

Without flags, it writes faultgate.yaml, a commented template for faultgate service (docs/service.md), with the
broker of the module's client.`

const newExamples = `  faultgate new --kind consumer --name no-loss
  faultgate new --client sarama --name scaler-follows-coordinator --issue https://example.com/incidents/17
  faultgate new --client franz-go --kind consumer --name rebalance --issue https://example.com/incidents/18
  faultgate new --kind consumer --broker pulsar --name no-loss --issue https://example.com/incidents/19
  faultgate new --client github.com/IBM/sarama --name orders-bus
  faultgate new --trial start.offset-fetch.not-coordinator.once`

func newNew() *cobra.Command {
	var k scaffold.Case
	var client, broker, trial string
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
			e := testsmodule.Editor{Stdout: c.OutOrStdout(), Stderr: c.ErrOrStderr(), HasPackage: c.Flags().Changed("package")}
			switch {
			case trial != "" && test.IsCase():
				return errors.New("--kind, --issue and --claim cannot be used with --trial, whose claim is predefined")
			case broker != "" && (client != "" || test.Kind != scaffold.Consumer):
				return errors.New("--broker is for a program in any language: add --kind consumer, and leave out --client")
			case broker != "":
				return exitFor(c, e.NewCommandCase(c.Context(), test, strings.ToLower(broker)))
			case trial != "":
				return exitFor(c, e.NewTrialTest(c.Context(), test))
			case client != "":
				return exitFor(c, e.NewClientTest(c.Context(), test))
			}
			if used := testsmodule.Clients(test.Dir); len(used) > 0 {
				needsOnlyTheBroker := test.Kind == scaffold.Broker && testsmodule.BrokerOf(used) != ""
				if len(used) > 1 && !needsOnlyTheBroker {
					return fmt.Errorf("the module uses %s: name one with --client", strings.Join(used, " and "))
				}
				test.Client = used[0]
				return exitFor(c, e.NewClientTest(c.Context(), test))
			}
			if module, _ := workspace.Root("."); test.Kind == scaffold.Consumer && (module == "" || !scaffold.IsCheckout(module)) {
				return exitFor(c, e.NewCommandCase(c.Context(), test, "kafka"))
			}
			if k.Package == "" || k.Name == "" {
				return errors.New("name your library with --client; without it, --package and --name are both needed")
			}
			root, err := repo.Writable(c.Context(), c.ErrOrStderr())
			if err != nil {
				return err
			}
			if !isBelow(root, ".") {
				return fmt.Errorf("without --client it writes into the scenario packages of brokerfault, in its checkout, "+
					"%s: for a case in a module of your own, "+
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
			file = filepath.ToSlash(file)
			_, err = fmt.Fprintf(c.OutOrStdout(), nextSteps, written.Case, file, written.Test, path.Dir(file), written.Red)
			return err
		},
	}
	f := c.Flags()
	f.StringVar(&client, "client", "", "the client's module, like github.com/segmentio/kafka-go, or for a case a wrapper")
	f.StringVar(&broker, "broker", "", "the broker of a consumer in any language: kafka (the default), pulsar or rocketmq")
	f.StringVar(&trial, "trial", "", "the name of a trial as sweep prints it, or a schedule as explore does")
	f.StringVar(&k.Package, "package", "", "the directory of the package, by default this one or a service's brokertests; "+
		"without --client or --trial, a scenario package")
	f.StringVar(&k.Name, "name", "",
		"the case's name, or that of your wrapper: lower-case words with hyphens between, like unconfirmed-commit or orders-bus")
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
     testenv/internal/verdict/findings/reproduced; CONTRIBUTING.md shows both.
  4. Run all listed versions, and check that the case detects a stall:
       go tool faultgate controls -own -case '^%[1]s$' -record testenv/testdata/trackrecord.json
  5. Update the generated files:
       go generate ./testenv/cmd/faultgate
`

func newServiceFile(c *cobra.Command) error {
	if err := service.CreateFile(testsmodule.BrokerOf(testsmodule.Clients("."))); err != nil {
		return err
	}
	_, err := fmt.Fprintf(c.OutOrStdout(), "Describe your service in %s, then run:\n  faultgate service -f %[1]s\n", service.FileName)
	return err
}
