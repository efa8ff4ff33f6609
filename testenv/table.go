package testenv

import (
	"fmt"
	"path"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/goroutine"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
)

// Run runs a row of a table as a subtest, and reports whether it has passed. Call it in place of t.Run if the rows use
// the Env of their parent:
//
//	for _, row := range rows {
//		env.Run(row.name, func(t *testing.T) { env.Check("the order is stored", stored(row)) })
//	}
//
// A check that fails then ends only its row, and the other rows are judged as if it had not run. The faults that a row has
// injected are healed when it ends. By then they have to affect the client, and the links have to confirm its recoveries,
// whatever the other rows have shown. An entry of KnownBad covers one row; see [Combination.Row].
//
// The case has one verdict, which is that of its first failure. Rows cannot be parallel: for that, or for a verdict of each
// row, begin a case in each row, with [Case.Concurrent].
func (e *Env) Run(name string, row func(t *testing.T)) bool {
	e.t.Helper()
	parent, hasSubtests := e.table.current().(interface {
		Run(name string, f func(*testing.T)) bool
	})
	if !hasSubtests {
		e.environmentf(evidence.BadScenario, "Run(%q): the case has to begin with a *testing.T", name)
	}
	outer := e.table
	isRunning := false
	passed := parent.Run(name, func(t *testing.T) {
		isRunning = true
		e.table = table{test: e.t, row: t, goroutine: goroutine.ID()}
		endRow := e.judge.BeginRow(t, name)
		t.Cleanup(func() {
			endRow()
			isRunning = false
		})
		defer e.finishRow(slices.Clone(e.faults.All()))
		row(t)
	})
	e.table = outer
	if isRunning {
		e.environmentf(evidence.BadScenario, "the row %q calls t.Parallel, but an Env runs one row at a time: begin a case in each", name)
	}
	return passed
}

// finishRow heals the faults of a row, and ends the row if it lacks its proof, or has continued after a failed check.
func (e *Env) finishRow(earlier []*lifecycle.Injection) {
	e.t.Helper()
	if _, panics := panicking.Where(); panics {
		return
	}
	unproven := e.judge.JudgeRow()
	e.healActive(func(i *lifecycle.Injection) bool { return !slices.Contains(earlier, i) })
	e.endIf(unproven)
	if e.judge.Continues() {
		e.endIf(judge.ErrStop)
	}
}

// table knows which test the calls of an Env end: the row that [Env.Run] is running, or else the test of the case.
type table struct {
	test testing.TB
	row  *testing.T
	// goroutine is the ID of the goroutine of that row or test.
	goroutine string
}

func (tb table) current() testing.TB {
	if tb.row != nil {
		return tb.row
	}
	return tb.test
}

// end fails or skips the current test with a message.
func (tb table) end(message string, fails bool) {
	tb.test.Helper()
	if tb.isInOtherSubtest() {
		message += "\nthis ends the whole test, because the Env belongs to the subtest's parent; to end only one row, " +
			"call env.Run in place of t.Run"
	}
	switch {
	case tb.row == nil && fails:
		tb.test.Fatal(message)
	case tb.row == nil:
		tb.test.Skip(message)
	}
	// The functions of the harness are helpers of the case's test only, so the row's Fatal would name one of them.
	_, _ = fmt.Fprintln(tb.row.Output(), callerOutsideHarness()+strings.ReplaceAll(message, "\n", "\n    "))
	if fails {
		tb.row.FailNow()
	}
	tb.row.SkipNow()
}

// isInOtherSubtest reports whether the caller is a subtest that the Env has not started.
func (tb table) isInOtherSubtest() bool {
	return goroutine.ID() != tb.goroutine && strings.Contains(string(debug.Stack()), "\ntesting.tRunner(")
}

// callerOutsideHarness returns the prefix that package testing gives a message, such as "orders_test.go:34: ".
func callerOutsideHarness() string {
	for skip := 1; ; skip++ {
		_, file, line, exists := runtime.Caller(skip)
		switch {
		case !exists || strings.HasSuffix(path.Dir(file), "runtime") || strings.HasSuffix(path.Dir(file), "testing"):
			return ""
		case !judge.IsHarnessFile(file):
			return fmt.Sprintf("%s:%d: ", path.Base(file), line)
		}
	}
}
