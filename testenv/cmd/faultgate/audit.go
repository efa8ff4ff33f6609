package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	gomodule "golang.org/x/mod/module"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/audit"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
)

const auditHelp = `Audit lists the known bugs of the broker clients in a go.mod, worst first. It builds nothing and
starts no broker. DIR is the module's directory or its go.mod; the default is the current module.

Exit codes:
  0  no bug that an upgrade fixes
  1  a bug that an upgrade fixes; with --strict, any listed bug
  2  invalid command line or go.mod
  3  the versions could not be determined
  4  a client could not be audited, such as a fork or a version older than any tested`

type auditCommand struct {
	output
	policy audit.Policy
	all    bool
}

func newAudit() *cobra.Command {
	var a auditCommand
	c := &cobra.Command{
		Use:   "audit [flags] [DIR]",
		Short: "list the known bugs of the client versions in go.mod, without starting a broker",
		Long:  auditHelp,
		Args:  arguments(0, 1, "at most one module directory or go.mod"),
		RunE:  a.run,
	}
	a.addJSON(c)
	f := c.Flags()
	f.BoolVar(&a.all, "all", false, "also show the details of possible and ignored bugs")
	f.BoolVar(&a.policy.Strict, "strict", false, "fail on every listed bug, and on every client that the data does not cover")
	f.StringSliceVar(&a.policy.Ignore, "ignore", nil, "bug IDs and module paths that do not fail the audit")
	return c
}

func (a *auditCommand) run(c *cobra.Command, args []string) error {
	db, err := findings.Load()
	if err != nil {
		return exitEnvironment(c, err)
	}
	for _, name := range a.policy.Ignore {
		if !db.Has(name) && gomodule.CheckPath(name) != nil {
			return fmt.Errorf("--ignore %q is neither a bug ID nor a module path", name)
		}
	}
	path := "."
	if len(args) > 0 {
		path = strings.TrimSuffix(args[0], "/...") // govulncheck users type ./...
	}
	m, err := audit.Open(path)
	if err != nil {
		return err
	}
	_, _ = fmt.Fprintln(c.ErrOrStderr(), escape.Terminal("audit the broker clients of "+m.Path))
	dependencies := m.Dependencies(c.Context())
	if c.Context().Err() != nil {
		return exitEnvironment(c, errors.New("interrupted"))
	}
	r := audit.Run(db, dependencies, a.policy)
	r.Module, r.Faultgate = m.Path, version()
	return a.print(c, shown{result: r, text: r.Text(terminalWidth(c.OutOrStdout()), a.all)}, r.ExitCode)
}
