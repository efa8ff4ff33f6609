package tally

import (
	"sort"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// resolution is the interval to which a series' marks are thinned, so that its length does not depend on the rate of
// events.
const resolution = 100 * time.Millisecond

// Mark is the value that a count has reached at a time.
type Mark struct {
	At    time.Time
	Count int64
}

// Series is a count that rises over time. Its first and its latest mark are exact, and those between are thinned out.
type Series []Mark

func (s *Series) add(now time.Time, n int64) {
	next := Mark{now, s.Count() + n}
	marks := *s
	if last := len(marks) - 1; last > 0 && marks[last].At.Sub(marks[last-1].At) < resolution && now.Sub(marks[last].At) < resolution {
		marks = marks[:last]
	}
	*s = append(marks, next)
}

// Count returns the latest value.
func (s Series) Count() int64 { return s.Latest().Count }

// Latest returns the latest mark, which is zero if there is none.
func (s Series) Latest() Mark {
	if len(s) == 0 {
		return Mark{}
	}
	return s[len(s)-1]
}

// LargestStep returns the greatest rise from one mark to the next.
func (s Series) LargestStep() (step int64) {
	for i, m := range s {
		step = max(step, m.Count-s[:i].Count())
	}
	return step
}

// Until returns the part up to a time.
func (s Series) Until(t time.Time) Series {
	return s[:sort.Search(len(s), func(i int) bool { return s[i].At.After(t) })]
}

// Since returns the part after a time, counted from zero.
func (s Series) Since(t time.Time) (later Series) {
	earlier := s.Until(t)
	for _, m := range s[len(earlier):] {
		later = append(later, Mark{m.At, m.Count - earlier.Count()})
	}
	return later
}

// ContinuesAt reports whether the events still recur at now: the latest is no older than slack plus twice the longest
// pause, which a back-off may double.
func (s Series) ContinuesAt(now time.Time, slack time.Duration) bool {
	var pause time.Duration
	for i := 1; i < len(s); i++ {
		pause = max(pause, poll.Between(s[i-1].At, s[i].At))
	}
	return len(s) > 0 && poll.Between(s.Latest().At, now) <= 2*pause+slack
}
