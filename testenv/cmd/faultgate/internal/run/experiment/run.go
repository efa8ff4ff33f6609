package experiment

import (
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

// Runner runs the case up to n times with some versions. With failFast, it may stop after a run that has failed.
type Runner func(set suite.Set, n int, failFast bool) *results.Report

// Latest returns the latest release of a module.
type Latest func(module string) (string, error)

// Run performs the runs that [Decide] asks for. It returns a report with all runs and the experiment, and the upgrades
// that fixed the failure.
func Run(db findings.Database, latest Latest, today suite.Set, run Runner) (all *results.Report, ending []Upgrade) {
	e := experiment{latest: latest, upgrades: map[Step]Upgrade{}}
	all = results.NewReport()
	all.Experiment = &e.Experiment
	for {
		d := Decide(e.Today, e.Client, e.Broker, e.Wrapper)
		if all.Interrupted || all.Refused() != nil {
			d = Decision{Conclusion: results.CannotTell, Reason: "the runs were interrupted"}
		}
		var r *results.Report
		switch d.Next {
		case Today:
			r = run(today, d.Runs, false)
			e.countToday(db, r)
		case Client, Broker, Wrapper:
			r = run(e.upgrades[d.Next].applyTo(today), d.Runs, true)
			e.countUpgrade(d.Next, r)
		case Done:
			e.Conclusion = d.Conclusion
			e.Reason = d.Reason
			isConclusive := d.Conclusion != results.CannotTell
			e.WrapperEndsIt = isConclusive && e.Wrapper.Passed > 0 && effectOf(e.Wrapper, PassesNeeded(e.Today)) == ends
			e.noteConclusion(all)
			return all, seq.Map(e.ending(), func(side Step) Upgrade { return e.upgrades[side] })
		}
		all.Add(r)
	}
}

type experiment struct {
	results.Experiment
	latest Latest
	// These are zero until a run has failed.
	failure  failure
	upgrades map[Step]Upgrade
}

func (e *experiment) attempt(side Step) *results.Attempt {
	return map[Step]*results.Attempt{Client: &e.Client, Broker: &e.Broker, Wrapper: &e.Wrapper}[side]
}

func (e *experiment) countToday(db findings.Database, all *results.Report) {
	for _, r := range split(all) {
		if f, found := failureIn(r); found && e.Today.Failed == 0 {
			e.failure = f
			e.Today.Versions = versionsOf(f.cell)
			e.upgrades[Client], e.Client = clientUpgrade(db, f.cell)
			e.upgrades[Broker], e.Broker = brokerUpgrade(db, f.cell)
			e.upgrades[Wrapper], e.Wrapper = wrapperUpgrade(e.latest, f.cell)
		} else if e.Today.Versions == "" && len(r.Cells) > 0 {
			e.Today.Versions = versionsOf(r.Cells[0])
		}
		e.failure.count(&e.Today, r)
	}
}

func (e *experiment) countUpgrade(side Step, all *results.Report) {
	u, a := e.upgrades[side], e.attempt(side)
	a.NotTested = u.whyNotApplied(all)
	if a.NotTested != "" {
		return
	}
	for _, r := range split(all) {
		e.failure.count(a, r)
	}
	if a.Failed > 0 && u.movedTo != "" { // The recommended version is still untested.
		a.NotTested = u.needsImports()
	}
}

// ending returns the sides whose upgrade ends the failure.
func (e *experiment) ending() []Step {
	ending := map[results.Conclusion][]Step{
		results.ClientEndsIt: {Client}, results.BrokerEndsIt: {Broker}, results.EitherEndsIt: {Client, Broker},
	}[e.Conclusion]
	if e.WrapperEndsIt {
		ending = append(ending, Wrapper)
	}
	return ending
}

// noteConclusion adds the conclusion to each failure.
func (e *experiment) noteConclusion(all *results.Report) {
	var fixes []results.Fix
	var remains []string
	for _, side := range []Step{Broker, Client, Wrapper} {
		runs := *e.attempt(side)
		if slices.Contains(e.ending(), side) {
			fixes = append(fixes, results.Fix{Side: string(side), Attempts: []results.Attempt{runs}})
		} else if runs.Failed > 0 {
			remains = append(remains, runs.Versions)
		}
	}
	alsoFails := "the case also fails after an upgrade to " + strings.Join(remains, " or to ")
	for i := range all.Cells {
		switch c := &all.Cells[i]; {
		case len(fixes) > 0:
			c.NoteFixes(e.Today, fixes)
		case e.Conclusion == results.CannotTell:
			c.NoteNoFix("the runs cannot tell whether an upgrade ends the failure")
		case e.Broker.Failed > 0:
			c.NoteOtherBrokerFails(alsoFails)
		case len(remains) > 0:
			c.NoteNoFix(alsoFails)
		default:
			c.NoteNoFix("there is no upgrade to try")
		}
	}
}

func versionsOf(c results.Cell) string {
	client := seq.Join(" ", c.ClientName(), c.ClientVersion)
	if module, version := libraryOf(c); module != "" {
		client = evidence.LibraryName(module) + " " + version
	}
	if hasWrapper(c) {
		client = evidence.LibraryName(c.Client) + " " + c.ClientVersion + ", " + client
	}
	return seq.Join(", ", client, seq.Join(" ", c.Broker, c.BrokerVersions()))
}
