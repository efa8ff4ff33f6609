package claims

import (
	"sync/atomic"
	"testing"
)

// cases counts the claims, trials and episodes of the process.
var cases caseCount

type caseCount struct{ begun, ended atomic.Int64 }

func (c *caseCount) begin(t testing.TB) {
	c.begun.Add(1)
	t.Cleanup(func() { c.ended.Add(1) })
}

// Alone returns a function that reports whether the calling claim has been the only one of the process since.
func Alone() func() bool {
	ended := cases.ended.Load()
	return func() bool { return cases.begun.Load() == ended+1 }
}
