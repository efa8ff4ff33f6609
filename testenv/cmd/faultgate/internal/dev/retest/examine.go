package main

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/controls"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

// confirmations is how often a control that has passed runs again with the release, and with the last one that had the
// bug. A race that the release has not changed passes five runs, and fails four on the older release, in at most 0.2% of
// retests, whatever its rate is on this machine.
const confirmations = 4

// result is what a retest says about a finding. Only stillOpen and fixed change its data.
type result string

const (
	stillOpen result = "still open"
	fixed     result = "fixed"
	undecided result = "undecided"
	noVerdict result = "no verdict"
)

// outcome is the retest of a finding.
type outcome struct {
	finding *findings.Finding
	// probes have the versions with which they have shown the bug.
	probes []controls.Probe
	result result
	reason string
}

// prober runs each probe count times.
type prober func(probes []controls.Probe, count int) ([]controls.Tally, error)

// examine runs the first control of each finding once. If that passes, it runs all of the finding's controls repeatedly, with
// the release and with the versions that have the bug.
func (r release) examine(open []*findings.Finding, cases results.Catalogue, run prober) ([]outcome, error) {
	outcomes := seq.Map(open, func(f *findings.Finding) outcome {
		o := outcome{finding: f, probes: r.probesOf(f, cases)}
		if len(o.probes) == 0 {
			o.decide(undecided, "it has no control")
		}
		return o
	})
	first := func(o *outcome) []controls.Probe { return []controls.Probe{r.try(o.probes[0])} }
	if err := runStage(outcomes, run, 1, first, (*outcome).screen); err != nil {
		return nil, err
	}
	both := func(o *outcome) []controls.Probe { return append(seq.Map(o.probes, r.try), o.probes...) }
	err := runStage(outcomes, run, confirmations, both, (*outcome).confirm)
	return outcomes, err
}

// runStage runs the probes of all outcomes without a result together, so that they share brokers.
func runStage(
	outcomes []outcome, run prober, count int, probesOf func(*outcome) []controls.Probe, judge func(*outcome, []controls.Tally),
) error {
	var pending []*outcome
	var probes []controls.Probe
	for i := range outcomes {
		if o := &outcomes[i]; o.result == "" {
			pending = append(pending, o)
			probes = append(probes, probesOf(o)...)
		}
	}
	if len(pending) == 0 {
		return nil
	}
	tallies, err := run(probes, count)
	if err != nil {
		return err
	}
	for _, o := range pending {
		n := len(probesOf(o))
		judge(o, tallies[:n])
		tallies = tallies[n:]
	}
	return nil
}

// probesOf returns the controls with which a finding was last seen. It leaves out the flaky ones if there are others.
func (r release) probesOf(f *findings.Finding, cases results.Catalogue) (all []controls.Probe) {
	p := r.product
	for _, e := range slices.Concat(seq.Map(f.Cases, func(name string) results.Catalogue { return cases.Among(name) })...) {
		listed := p.VersionsIn(e.KnownBad)
		for _, at := range e.KnownBad {
			if !slices.ContainsFunc(listed, func(v string) bool { return findings.Before(p.VersionIn(at), v) }) {
				all = append(all, controls.Probe{Entry: e, At: at})
			}
		}
	}
	if s := f.Seen; s != nil && s.Check != "" && !slices.Contains(f.Cases, s.Case) {
		for _, e := range cases.Among(s.Case) {
			at := results.Combination{Client: s.With, Broker: s.Broker, Check: s.Check, Symptom: s.Symptom, Sometimes: s.Sometimes}
			all = append(all, controls.Probe{Entry: e, At: at})
		}
	}
	if episode := f.Episode; episode != nil && episode.Schedule != "" {
		for _, e := range cases.Among(p.Exploration()) {
			at := results.Combination{Client: slices.MaxFunc(episode.Fails, results.ByVersion), Broker: episode.Broker}
			at.Sometimes = episode.Rare
			all = append(all, controls.Probe{Entry: e, At: at, Episode: episode})
		}
	}
	if reliable := seq.Filter(all, func(p controls.Probe) bool { return !p.At.Sometimes }); len(reliable) > 0 {
		return reliable
	}
	return all
}

// try returns a probe with the release in place of the listed version.
func (r release) try(p controls.Probe) controls.Probe {
	at := r.product.At(r.version)
	p.At.Client = cmp.Or(at.Client, p.At.Client)
	p.At.Broker = cmp.Or(at.Broker, p.At.Broker)
	return p
}

func (o *outcome) decide(r result, reason string) {
	o.result = r
	o.reason = reason
}

// screen judges runs with the release. It leaves the result empty if they have passed, and a pass is evidence of a fix.
func (o *outcome) screen(tallies []controls.Tally) {
	other := seq.Find(tallies, func(t controls.Tally) bool { return t.Other != nil }).Other
	switch {
	case slices.ContainsFunc(tallies, func(t controls.Tally) bool { return t.Shown > 0 }):
		o.decide(stillOpen, "")
	case other != nil && other.Outcome == results.Environment:
		o.decide(noVerdict, other.Reason)
	case other != nil:
		o.decide(undecided, other.Reason)
	case o.probes[0].At.Sometimes:
		o.decide(undecided, "its control has passed, but the bug shows only in some runs")
	}
}

// confirm judges the repeated runs with the release, which are followed by those with the versions that have the bug.
func (o *outcome) confirm(tallies []controls.Tally) {
	n := len(o.probes)
	o.screen(tallies[:n])
	if o.result != "" {
		return
	}
	for i, p := range o.probes {
		if passed, shown := tallies[i].Passed, tallies[n+i].Shown; min(passed, shown) < confirmations {
			const text = "of %d runs of %s, %d have passed with the release, and %d have shown the bug with %s"
			o.decide(undecided, fmt.Sprintf(text, confirmations, p.Entry.Case, passed, shown, p.At))
			return
		}
	}
	o.decide(fixed, "")
}
