package record

import (
	"fmt"
	"io"
	"math"
	"os"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// NewException describes the most frequent exception that a broker has logged only since the first fault, or in a test
// without one since the broker was ready. It returns "" if there is none. A broker that serves other tests does not count.
func (r *Record) NewException() (line string) {
	if r.c.Generated().IsOneOfMany {
		return ""
	}
	since := "since the fault"
	if r.logsAtFault == nil {
		since = "during the test"
	}
	most := 0
	for _, l := range r.leases.All() {
		if l.IsAttached() || l.IsShared() {
			continue
		}
		for _, n := range l.Whole().Processes() {
			found := newException(n.LogFile(), l.LogStart(n), max(l.LogReady(n), r.logsAtFault[n.LogFile()]))
			if found.Count <= most {
				continue
			}
			node, what := n.Name()+l.Suffix(), "this once"
			most = found.Count
			if most > 1 {
				what = fmt.Sprintf("%d exceptions like this", most)
			}
			line = fmt.Sprintf("%s has logged %s %s: %s", node, what, since, found.Text)
		}
	}
	return line
}

// newException returns zero for a log that cannot be read, because the failure has to be reported in any case.
func newException(log string, from, at int64) evidence.Complaint {
	f, err := os.Open(log)
	if err != nil {
		return evidence.Complaint{}
	}
	defer f.Close()
	found, _ := evidence.NewException(io.NewSectionReader(f, from, math.MaxInt64-from), at-from)
	return found
}
