package scheduler

import (
	"slices"
	"strings"
	"time"
)

// admitEvery is how often a shared cluster that tests want to join is checked for overload.
const admitEvery = time.Second

// admission limits the tests on a Shared cluster that gets too little CPU time. Each further test would prolong
// the response times of all, until they fail for a reason that is not their fault's.
type admission struct {
	// window is the number of leases at which requests wait.
	window  int
	checked time.Time
	// recheck is set while requests wait for the next check.
	recheck *time.Timer
}

// admits reports whether a request may join a ready slot now. A test's load shows only seconds after it has
// begun, so each check that finds no overload admits just one more test per CPU.
func (s *Scheduler) admits(b *slot, r Request) bool {
	limits := s.limits()
	if b.Mode != Shared || limits.Overloaded == 0 || len(b.tests) < limits.Overloaded {
		return true
	}
	if time.Since(b.checked) >= admitEvery {
		b.checked, b.window = time.Now(), len(b.tests)+limits.CPUs
		if b.cluster.Overloaded() {
			b.window = 0
		}
	}
	nested := slices.ContainsFunc(b.tests, func(test string) bool { return strings.HasPrefix(r.Test+"/", test+"/") })
	if len(b.tests) < b.window || nested {
		return true
	}
	if b.recheck == nil {
		b.recheck = time.AfterFunc(admitEvery, func() { s.update(func() { b.recheck = nil }) })
	}
	return false
}
