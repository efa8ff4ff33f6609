package main

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/audit"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/audit/ignore"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/repo"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/escape"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

const auditHelp = `Audit lists the known bugs of the broker clients in a go.mod, and what each bug needs. With --broker it
also lists those of your brokers, and the clients that do not work with them. It builds nothing and starts
no broker. DIR is the module's directory or its go.mod; the default is the current module.
A go.mod or go.work may have %d MB, and a go.mod may require %d broker clients.

Exit codes:
  0  no reproduced bug that is worth an upgrade
  1  a reproduced bug that is worth an upgrade; with --strict, any bug except a broker's reported ones
  2  invalid command line or go.mod
  3  the versions could not be determined
  4  something could not be audited, such as a fork or a version older than any tested`

// brokerRelease matches 3.9.2 and 0.10.2.1.
var brokerRelease = regexp.MustCompile(`^(0\.)?((0|[1-9]\d{0,3})\.){2}(0|[1-9]\d{0,3})$`)

type auditCommand struct {
	output
	policy  audit.Policy
	view    audit.View
	brokers []string
}

func newAudit() *cobra.Command {
	var a auditCommand
	c := &cobra.Command{
		Use:   "audit [flags] [DIR]",
		Short: "list the known bugs of your client and broker versions, without starting a broker",
		Example: `  faultgate audit
  faultgate audit -broker kafka=3.9.2 -ignore transactions
  faultgate audit -show loss`,
		Long: fmt.Sprintf(auditHelp, pins.MaxFileSize>>20, audit.MaxClients),
		Args: arguments(0, 1, "at most one module directory or go.mod"),
		RunE: a.run,
	}
	a.addJSON(c)
	f := c.Flags()
	f.StringArrayVar(&a.brokers, "broker", nil, "your broker's version: pulsar, kafka or rocketmq=VERSION")
	f.StringArrayVar(&a.view.Show, "show", nil,
		"show the details of the bugs that match this ID, case, title, impact, need, client, report or symptom")
	f.BoolVar(&a.view.All, "all", false, "show the details of every bug")
	f.BoolVar(&a.policy.Strict, "strict", false,
		"fail on every bug except the reported ones of brokers, and on whatever the data does not cover")
	f.StringSliceVar(&a.policy.Ignore, "ignore", nil,
		"accept bugs by ID, by a need such as transactions, by MODULE@VERSION, or in every version of a module or broker")
	return c
}

func (a *auditCommand) run(c *cobra.Command, args []string) error {
	db, err := findings.Load()
	if err != nil {
		return exitEnvironment(c, err)
	}
	if err := ignore.New(a.policy.Ignore...).Validate(db); err != nil {
		return err
	}
	brokers, err := brokerReleases(c, db, a.brokers)
	if err != nil {
		return err
	}
	path := "."
	if len(args) > 0 {
		path = strings.TrimSuffix(args[0], "/...") // govulncheck users type ./...
		a.view.Dir = args[0]
	}
	var module string
	var dependencies []audit.Dependency
	switch m, err := audit.Open(path); {
	case errors.Is(err, audit.ErrNoModule) && len(args) == 0 && len(brokers) > 0:
		_, _ = fmt.Fprintln(c.ErrOrStderr(), "audit only the brokers: there is no go.mod here")
	case err != nil:
		return err
	default:
		_, _ = fmt.Fprintln(c.ErrOrStderr(), escape.Terminal("auditing the broker clients of "+m.Path))
		module = m.Path
		dependencies = m.Dependencies(c.Context())
	}
	if c.Context().Err() != nil {
		return exitEnvironment(c, errors.New("interrupted"))
	}
	r := audit.Run(db, dependencies, brokers, a.policy)
	r.Module = module
	r.Faultgate = repo.Version()
	a.view.Width = terminalWidth(c.OutOrStdout())
	return a.print(c, printable{result: r, text: r.Text(a.view)}, r.ExitCode)
}

// brokerReleases returns the versions of --broker by the broker's name. If RocketMQ has two versions, as in
// A-broker-B, it returns B, the version of the broker process.
func brokerReleases(c *cobra.Command, db findings.Database, flags []string) (map[string]string, error) {
	releases := map[string]string{}
	for _, flag := range flags {
		name, release, _ := strings.Cut(flag, "=")
		rest, broker, _ := strings.Cut(release, "-broker-")
		if name == "rocketmq" && brokerRelease.MatchString(rest) && brokerRelease.MatchString(broker) {
			tell(c, "%s is audited as its broker; for the bugs of its name server and proxy, also audit rocketmq=%s", flag, rest)
			release = broker
		}
		switch {
		case db.Broker(name) == nil:
			return nil, fmt.Errorf("--broker %q: it takes kafka=VERSION, pulsar=VERSION or rocketmq=VERSION", flag)
		case settings.IsImage(release):
			return nil, fmt.Errorf("--broker %q: audit takes a version, such as %s=%s, not an image", flag, name,
				db.Broker(name).Recommended)
		case !brokerRelease.MatchString(release):
			return nil, fmt.Errorf("--broker %q: audit takes one full version, such as %s=%s", flag, name, db.Broker(name).Recommended)
		case releases[name] != "":
			return nil, fmt.Errorf("--broker names %s twice", name)
		}
		releases[name] = release
	}
	return releases, nil
}
