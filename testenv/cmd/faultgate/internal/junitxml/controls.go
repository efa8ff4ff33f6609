package junitxml

import (
	"fmt"
	"io"

	"github.com/jstemmer/go-junit-report/v2/junit"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// WriteControls writes which combinations behaved as listed, with a test case for each
// combination, whose class is the case.
func WriteControls(w io.Writer, all results.Controls) error {
	s := junit.Testsuite{Name: "controls"}
	for _, c := range all {
		t := junit.Testcase{Name: fmt.Sprintf("%s is listed as %s", c.Where(), c.Listed()), Classname: c.Case, Time: seconds(0)}
		result := &junit.Result{Message: c.Outcome + ": " + c.Reason, Type: c.Outcome, Data: legal(c.Reason)}
		switch c.Outcome {
		case results.NotApplicable:
			t.Skipped = result
		case results.NotAsListed, results.MissesStall:
			t.Failure = result
		case results.NotTold:
			t.Error = result
		}
		s.AddTestcase(t)
	}
	return write(w, together(0, s))
}
