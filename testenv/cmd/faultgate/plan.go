package main

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"
	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/shard"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

type plan struct {
	run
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
			"Tests that are not cases are left out.",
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
	Include []include `json:"include"`
}

type include struct {
	Shard int    `json:"shard"`
	Args  string `json:"args"`
	Cells int    `json:"cells"`
	// ExpectedMS is set if durations were known.
	ExpectedMS int64 `json:"expected_ms,omitempty"`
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
	deployed, err := p.query(c, s).Deployed(c.Context(), sets[0])
	if err != nil {
		return exitFor(c, err)
	}
	cases, err := p.query(c, s).Select(c.Context(), sets[0], deployed)
	if err != nil {
		return exitFor(c, err)
	}
	grid := shard.Grid{Cases: seq.Map(cases, func(e results.Entry) string { return e.Case }), Axes: axes(sets)}
	clients := len(sets[0].Clients)
	weigh := func(name string, versions []string) int64 {
		return takes(durations, name, setOf(grid.Axes, versions, clients))
	}
	shards := grid.Split(p.shards, weigh)
	n := len(shards)
	var m matrix
	for i, g := range shards {
		in := include{Shard: i + 1, Args: args(g, cases, clients), Cells: g.Cells()}
		if p.own {
			in.Args = "-own " + in.Args
		}
		if n > 1 {
			in.Args += fmt.Sprintf(" -shard %d/%d", i+1, n)
		}
		if len(durations) > 0 {
			in.ExpectedMS = g.Expected(weigh)
		}
		m.Include = append(m.Include, in)
	}
	if n < p.shards {
		_, _ = fmt.Fprintf(c.ErrOrStderr(),
			"faultgate: %d shards instead of %d, because there are no more combinations of case and version\n", n, p.shards)
	}
	if n > maxJobs {
		_, _ = fmt.Fprintf(c.ErrOrStderr(), "faultgate: %d shards are more than the %d jobs that a GitHub Actions matrix allows; "+
			"use --shards %d, or split the run with --case\n", n, maxJobs, maxJobs)
	}
	e := json.NewEncoder(c.OutOrStdout())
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

// takes returns how long a case took with a set of versions. Without durations it is zero, so that all runs weigh the
// same.
func takes(d results.Durations, name string, set suite.Set) int64 {
	if set.IsZero() {
		return d.Of(name, "")
	}
	return d.Of(name, set.String())
}

// axes returns the clients and the brokers of the sets, each with its distinct versions.
func axes(sets []suite.Set) []shard.Axis {
	var all []shard.Axis
	add := func(i int, name, version string) {
		if i == len(all) {
			all = append(all, shard.Axis{Name: name})
		}
		if !slices.Contains(all[i].Versions, version) {
			all[i].Versions = append(all[i].Versions, version)
		}
	}
	for _, s := range sets {
		for i, c := range s.Clients {
			add(i, c.Module, c.Version)
		}
		for i, b := range s.Brokers {
			add(len(s.Clients)+i, b.Name, b.Version)
		}
	}
	return all
}

// setOf returns the set with one version of each axis. The first axes are clients.
func setOf(axes []shard.Axis, versions []string, clients int) suite.Set {
	var s suite.Set
	for i, v := range versions {
		if i < clients {
			s.Clients = append(s.Clients, suite.Client{Module: axes[i].Name, Version: v})
		} else {
			s.Brokers = append(s.Brokers, suite.Broker{Name: axes[i].Name, Version: v})
		}
	}
	return s
}

// args returns the shell-quoted flags of run that select the shard.
func args(g shard.Grid, cases results.Catalogue, clients int) string {
	var packages, names []string
	for _, e := range cases {
		if slices.Contains(g.Cases, e.Case) {
			packages = append(packages, e.Package)
			names = append(names, regexp.QuoteMeta(e.Case))
		}
	}
	words := []string{"-packages", strings.Join(seq.Set(packages), ","), "-case", "^(" + strings.Join(names, "|") + ")$"}
	for i, a := range g.Axes {
		flag := "-broker"
		if i < clients {
			flag = "-client"
		}
		words = append(words, flag, a.Name+"="+strings.Join(a.Versions, ","))
	}
	return shellescape.QuoteCommand(words)
}
