package main

import (
	"cmp"
	"context"
	"errors"
	"io"
	"runtime"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/htmlreport"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/junitxml"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/trackrecord"
)

func newControls() *cobra.Command {
	var o options
	var record string
	c := &cobra.Command{
		Use:   "controls [flags] [-- go test flags]",
		Short: "verify that each case can fail: with its listed versions, and with -own also without its broker",
		Example: `  faultgate controls -own
  faultgate controls -case '^pulsarquota/'`,
		Args: noArguments,
		RunE: func(c *cobra.Command, goTestFlags []string) error {
			// Check now whether the record can be read and written, not after an hour of runs.
			if record == toStdout {
				return errors.New("--record updates a file, and cannot write to stdout (-)")
			}
			if record != "" {
				if _, err := trackrecord.Read(record); err != nil {
					return err
				}
			}
			if err := errors.Join(writable("--record", record, o.markdown, o.html, o.junit),
				rejectRunFlag(goTestFlags, "controls, which selects the tests itself")); err != nil {
				return err
			}
			s, err := o.suite(c, goTestFlags)
			if err != nil {
				return err
			}
			cases, err := o.catalogue(c, s)
			if err != nil {
				return err
			}
			if err := suite.CheckListed(cases); err != nil {
				return err
			}
			db, err := findings.Load()
			if err != nil {
				return exitEnvironment(c, err)
			}
			replays := replayGroups(db, cases)
			controls, report, err := runControls(c, s, cases, replays...)
			if err != nil {
				return err
			}
			if o.own {
				stalls, err := runStallControls(c.Context(), s, cases, report)
				if err != nil {
					return err
				}
				controls = append(controls, stalls...)
			}
			if len(controls) == 0 {
				return exitNothing(c, errors.New("no selected case lists a known-bad or known-good combination"))
			}
			n := controls.ExitCode()
			if record != "" {
				if err := trackrecord.Note(record, controls, time.Now(), s.Revision()); err != nil {
					_ = exitEnvironment(c, err) // it says so
					n = cmp.Or(n, results.ExitEnvironment)
				}
			}
			return o.print(c, shown{
				result: controls, text: render.ControlsText(controls), markdown: func() string { return render.ControlsMarkdown(controls) },
				page:  &htmlreport.Page{Title: controls.Title(), Code: n, Report: report},
				junit: func(w io.Writer) error { return junitxml.WriteControls(w, controls) },
			}, n)
		},
	}
	o.add(c)
	o.addFiles(c)
	c.Flags().StringVar(&record, "record", "", "add the observed failures to this track record; "+
		"testenv/testdata/trackrecord.json is the repository's")
	return c
}

// group has the controls that one run can check.
type group struct {
	set      suite.Set
	cases    results.Catalogue
	controls results.Controls
	// episodes has the episode of each control if the group replays findings.
	episodes []*findings.Episode
	report   *results.Report
}

func (g *group) run(ctx context.Context, s *suite.Suite) *results.Report {
	if len(g.episodes) > 0 {
		var replay suite.Sweep
		for _, e := range g.episodes {
			replay.Trials = append(replay.Trials, e.Schedule)
		}
		s = s.Sweeping(replay)
	}
	return s.Only(g.cases).Run(ctx, g.set)
}

// concurrentGroups is how many groups run at a time. A known-bad case mostly waits for its time limit.
func concurrentGroups() int { return min(runtime.GOMAXPROCS(0)+1, 4) }

// runControls runs and judges the controls of cases and of replays, and returns the combined report of their runs.
func runControls(c *cobra.Command, s *suite.Suite, cases results.Catalogue, replays ...*group) (results.Controls, *results.Report, error) {
	groups := append(grouped(cases), replays...)
	running, ctx := errgroup.WithContext(c.Context())
	running.SetLimit(concurrentGroups())
	for _, g := range groups {
		running.Go(func() error {
			g.report = results.NewReport()
			g.report.Interrupted = ctx.Err() != nil
			if !g.report.Interrupted {
				g.report = g.run(ctx, s)
			}
			return g.report.Refused()
		})
	}
	if err := running.Wait(); err != nil {
		return nil, nil, err
	}
	all, reports := results.Controls{}, results.NewReport()
	for _, g := range groups {
		reports.Add(g.report)
		for i, control := range g.controls {
			if len(g.episodes) > 0 {
				judgeReplay(&control, g.episodes[i], g.report)
			} else {
				control.Judge(g.report)
			}
			all = append(all, control)
		}
	}
	return all, reports, nil
}

// grouped groups the controls that run with the same versions.
func grouped(cases results.Catalogue) []*group {
	groups := map[string]*group{}
	var order []*group
	for _, e := range cases {
		for _, bad := range []bool{true, false} {
			listed := e.KnownGood
			if bad {
				listed = e.KnownBad
			}
			for _, at := range listed {
				set := suite.SetOf(e, at)
				key := set.String()
				if groups[key] == nil {
					groups[key] = &group{set: set}
					order = append(order, groups[key])
				}
				g := groups[key]
				if !g.cases.Named(e.Case) {
					g.cases = append(g.cases, e)
				}
				g.controls = append(g.controls, results.Control{Case: e.Case, At: at, Bad: bad})
			}
		}
	}
	return order
}
