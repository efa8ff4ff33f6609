package comparison

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/htmlreport"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/junitxml"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

const featurePackage = "example.com/cases/feature"

// release is a client that may lack what the package feature needs, and may fail both cases.
type release struct{ hasFeature, isBad bool }

// featureUpgrade is a comparison of the cases cases/one and feature/two.
type featureUpgrade struct {
	base, head release
	isOwn      bool
	// isUnlisted means that the listing could not compile the package on the head either.
	isUnlisted bool
	// isSuite makes feature/two a claim. isListed makes it fail as its KnownBad says, and isOpen with an open bug.
	isSuite, isListed, isOpen bool
}

func (u featureUpgrade) compare(t *testing.T, flags func(*Plan)) (result *gate.Comparison) {
	t.Helper()
	one := results.Entry{Case: "cases/one", Package: "example.com/cases", Client: module, Tests: []string{"TestOne"}}
	two := results.Entry{Case: "feature/two", Package: featurePackage, Client: module, Tests: []string{"TestTwo"}}
	two.ClaimID = seq.When(u.isSuite, "two")
	uncompiled := []results.Failure{{Package: featurePackage, Output: "x_test.go:1:1: undefined: client.Feature"}}
	p := newPlan()
	p.Policy.Own = u.isOwn
	p.InCore = func(results.Entry) bool { return true }
	onHead := results.Catalogue{one, two}
	onBase := onHead
	if u.isUnlisted {
		onHead = onHead[:1]
		p.Head.Unlisted = uncompiled
	}
	if u.isOwn && !u.base.hasFeature {
		onBase = onBase[:1]
		p.Base.Unlisted = uncompiled
	}
	p.Divide(onHead, onBase)
	flags(p)
	releaseOf := func(set suite.Set) release {
		if slices.Equal(set.Clients, p.Base.Clients) {
			return u.base
		}
		return u.head
	}
	synctest.Test(t, func(t *testing.T) {
		r := p.newRunner(t.Context())
		r.cpus = &cpuGauge{count: cpus, busy: func() float64 { return 0 }}
		r.compile = func(_ context.Context, cases results.Catalogue, set suite.Set) *results.Report {
			if cases.Named(two.Case) && !releaseOf(set).hasFeature {
				return &results.Report{Environment: uncompiled, Uncompiled: uncompiled}
			}
			return results.NewReport()
		}
		r.execute = func(_ context.Context, goTest suite.Runner, j *job) *results.Report {
			report := results.NewReport()
			for _, e := range slices.Repeat(j.cases, goTest.Runs()) {
				assert.True(t, e.Case == one.Case || releaseOf(j.side.Set).hasFeature, "%s ran on the %s", e.Case, j.side.Name)
				report.Cells = append(report.Cells, u.run(e, releaseOf(j.side.Set)))
			}
			return report
		}
		result, _ = r.run(t.Context())
	})
	return result
}

func (u featureUpgrade) run(e results.Entry, with release) results.Cell {
	cell := results.Cell{Case: e.Case, Package: e.Package, Test: e.Tests[0], Client: module, ClaimID: e.ClaimID}
	cell.Verdict = evidence.Recovered
	isListed := u.isListed && e.Package == featurePackage
	if with.isBad || isListed {
		cell.Verdict = evidence.NotRecovered
		cell.FailedChecks = []evidence.FailedCheck{{Check: "stored", Symptom: evidence.Loss, Listed: isListed}}
		cell.Result = seq.When(isListed && u.isOpen, "skip")
	}
	return cell
}

func TestPackageThatDoesNotCompileIsNamedAndTheOthersRun(t *testing.T) {
	lacks, lacksAndIsBad := release{}, release{isBad: true}
	has, hasAndIsBad := release{hasFeature: true}, release{hasFeature: true, isBad: true}
	for name, tt := range map[string]struct {
		featureUpgrade
		decision string
	}{
		"neither side":                   {featureUpgrade{}, "allow"},
		"neither side, and a regression": {featureUpgrade{head: lacksAndIsBad}, "block"},
		"neither side, own":              {featureUpgrade{isOwn: true}, "undecided"},
		"neither side, a suite":          {featureUpgrade{isSuite: true}, "undecided"},
		"head":                           {featureUpgrade{base: has, head: lacks}, "undecided"},
		"head, own":                      {featureUpgrade{base: has, isOwn: true}, "undecided"},
		"head, own, unlisted":            {featureUpgrade{base: has, isOwn: true, isUnlisted: true}, "undecided"},
		"head, and a regression":         {featureUpgrade{base: has, head: lacksAndIsBad, isOwn: true, isUnlisted: true}, "block"},
		"base":                           {featureUpgrade{head: has}, "allow"},
		"base, own":                      {featureUpgrade{head: has, isOwn: true}, "allow"},
		"base, a suite":                  {featureUpgrade{head: has, isSuite: true}, "undecided"},
		"base, and a failure":            {featureUpgrade{base: lacksAndIsBad, head: hasAndIsBad}, "undecided"},
		"base, and a listed failure":     {featureUpgrade{head: has, isListed: true}, "undecided"},
		"base, and an open bug":          {featureUpgrade{head: has, isListed: true, isOpen: true}, "allow"},
	} {
		ran, side := []string{"cases/one"}, "either side"
		if tt.head.hasFeature {
			ran = append(ran, "feature/two")
			side = "the base"
		} else if tt.base.hasFeature {
			side = "the head"
		}
		tried := []string{"every run", "-within"}
		if !tt.head.hasFeature { // Otherwise -quick does not build the base before it is needed.
			tried = append(tried, "-quick")
		}
		for _, mode := range tried {
			t.Run(name+" "+mode, func(t *testing.T) {
				result := tt.compare(t, modes[mode])
				require.Equal(t, tt.decision, result.Decision(), result.Closing())
				assert.ElementsMatch(t, ran, seq.Map(result.Changes, func(ch gate.Change) string { return ch.Case }))
				assert.True(t, seq.All(result.Changes, func(ch gate.Change) bool { return ch.Head.HasVerdict() }))
				require.Len(t, result.Uncompiled, 1)
				assert.Equal(t, featurePackage, result.Uncompiled[0].Package)

				var junit, page strings.Builder
				require.NoError(t, junitxml.WriteComparison(&junit, result))
				require.NoError(t, htmlreport.Write(&page, htmlreport.Page{Comparison: result, Report: results.NewReport()}))
				for _, text := range []string{render.ComparisonMarkdown(result), page.String(), junit.String()} {
					assert.Regexp(t, "not tested.*: "+featurePackage+": it does not compile on "+side+": .*undefined: client.Feature", text)
				}
				isRed := strings.Contains(junit.String(), "<error") || strings.Contains(junit.String(), "<failure")
				assert.Equal(t, tt.decision != "allow", isRed)
			})
		}
	}
}

func TestClosingLineNamesAPackageThatDoesNotCompile(t *testing.T) {
	neither := featureUpgrade{}.compare(t, modes["every run"])
	assert.Contains(t, render.ComparisonText(neither), "\nallow: 1 unchanged; not tested: "+featurePackage+"\n")
	repaired := featureUpgrade{head: release{hasFeature: true}, isOwn: true}.compare(t, modes["every run"])
	assert.Contains(t, repaired.Closing(), "not tested on the base: "+featurePackage)
}
