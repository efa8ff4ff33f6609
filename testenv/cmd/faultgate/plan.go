package main

import (
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/catalogue"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/shard"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
)

type plan struct {
	options
	versionFlags
	shards int
	from   string
}

func newPlan() *cobra.Command {
	var p plan
	c := &cobra.Command{
		Use:     "plan --shards N [flags] [-- go test flags]",
		Short:   "split a run into shards for the matrix of a CI job",
		Example: `  faultgate plan -shards 4`,
		Long: "plan selects cases as run does, splits them into shards of about the same duration, and prints a\n" +
			"matrix: each \"args\" has the shell-quoted arguments of faultgate run; append the same go test flags.\n" +
			"Without --own, tests that are not cases are left out.",
		Args: noArguments,
		RunE: p.split,
	}
	p.addCases(c)
	p.addVersions(c)
	f := c.Flags()
	f.IntVar(&p.shards, "shards", 0, "the number of shards")
	f.StringVar(&p.from, "from", "", "balance the shards by the durations in this report, or in the reports below this directory")
	return c
}

// maxJobs is the limit of jobs in a GitHub Actions matrix.
const maxJobs = 256

// matrix is the JSON that a GitHub Actions workflow reads with fromJSON.
type matrix struct {
	Include []shard.Job `json:"include"`
}

func (p *plan) split(c *cobra.Command, goTestFlags []string) error {
	if p.shards < 1 {
		return fmt.Errorf("--shards %d: it must be at least 1", p.shards)
	}
	if err := rejectRunFlag(goTestFlags, "plan, which selects the cases itself"); err != nil {
		return err
	}
	durations, err := p.durations(c)
	if err != nil {
		return err
	}
	sets, err := suite.Sets(p.clients, p.brokers)
	if err != nil {
		return err
	}
	s, err := p.suite(c, goTestFlags)
	if err != nil {
		return err
	}
	if p.own {
		s = s.WithOrdinaryTests()
	}
	query := p.query(c, s)
	query.Search.Record = catalogue.Embedded()
	shipped, err := query.ShippedClients(c.Context(), sets[0])
	if err != nil {
		return exitFor(c, err)
	}
	found, err := query.Select(c.Context(), sets[0], shipped)
	if err != nil {
		return exitFor(c, err)
	}
	m := matrix{shard.Plan(found.Cases, sets, durations, p.shards, p.own)}
	n := len(m.Include)
	if n < p.shards {
		tell(c, "%d shards instead of %d, because there are no more combinations of case and version", n, p.shards)
	}
	if n > maxJobs {
		tell(c, "%d shards are more than the %d jobs that a GitHub Actions matrix allows; "+
			"use --shards %d, or split the run with --case", n, maxJobs, maxJobs)
	}
	e := json.NewEncoder(escape.JSON(c.OutOrStdout()))
	e.SetEscapeHTML(false)
	if err := e.Encode(m); err != nil {
		return fmt.Errorf("print the plan: %w", err)
	}
	return nil
}

func (p *plan) durations(c *cobra.Command) (results.Durations, error) {
	if p.from == "" {
		return nil, nil
	}
	r, err := results.Read(p.from)
	if err != nil {
		return nil, fmt.Errorf("--from: %w", err)
	}
	d := r.Durations()
	if len(d) == 0 {
		_, _ = fmt.Fprintf(c.ErrOrStderr(), "faultgate: %s has no durations, so the shards are balanced by the number of runs\n", p.from)
	}
	return d, nil
}
