package main

import (
	"cmp"
	"errors"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/comparison"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/htmlreport"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// refused writes the requested reports after a comparison has failed, and returns the error. Otherwise the report of an
// earlier run could be mistaken for the result.
func (p *compare) refused(c *cobra.Command, sc *comparison.Scope, at about, err error) error {
	var printed explained
	var code exit
	reason := err
	switch {
	case errors.As(err, &printed):
		reason = printed.reason
	case err == nil || errors.As(err, &code): // the result was written
		return err
	}
	none := &gate.Comparison{Base: cmp.Or(p.base, p.head), Head: p.head, Changes: []gate.Change{}, Other: []results.Failure{{Output: reason.Error()}}}
	none.Untested, none.Known, none.Strict = sc.Untested(nil), sc.Known, p.strict
	if none.Blocks() { // A retraction needs no test.
		none.Subject = sc.Subject()
		return p.printComparison(c, at, none, results.NewReport())
	}
	if failure := p.write(c, shown{
		result: compared{none.Decision(), none, at}, markdown: func() string { return render.ComparisonMarkdown(none) + at.markdown() }, junit: junitOf(none),
		page: &htmlreport.Page{Title: none.Title(), Code: none.ExitCode(), Lead: at.lead(reason.Error() + "; " + none.Closing()), Report: results.NewReport()},
	}); failure != nil {
		complain(c.ErrOrStderr(), failure)
	}
	return err
}
