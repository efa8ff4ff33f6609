package requestlog

import (
	"cmp"
	"slices"
	"time"
)

const (
	// maxLines bounds the lines. A log that reaches it keeps keptLines of them, so that it is rarely trimmed.
	maxLines, keptLines = 2000, 1800
	// errorWeight is how much further from a fault a line with an error may be than one without.
	errorWeight = 10
)

// gap describes the lines that no longer fit. first and last are the earliest and the latest of their requests.
type gap struct {
	lines       int
	first, last time.Time
}

func (g *gap) add(run *line) {
	if g.lines == 0 || run.first.Before(g.first) {
		g.first = run.first
	}
	if run.last.After(g.last) {
		g.last = run.last
	}
	g.lines++
}

// trim drops the lines that are furthest from the beginning or the end of any fault, and from both ends of the log. The
// latest lines stay, because the next fault or the failure may follow them.
func (l *Log) trim() {
	moments := []time.Time{l.began}
	for _, m := range l.marks {
		moments = append(moments, m.at)
	}
	moments = append(moments, time.Now())
	remoteness := make(map[*line]time.Duration, len(l.lines))
	for _, run := range l.lines {
		// The added second lets an error outrank a success at the same moment.
		remoteness[run] = run.distanceTo(moments) + time.Second
		if run.latest.Error != "" {
			remoteness[run] /= errorWeight
		}
	}
	slices.SortStableFunc(l.lines, func(a, b *line) int { return cmp.Compare(remoteness[a], remoteness[b]) })
	for _, run := range l.lines[keptLines:] {
		run.isEnded = true
		l.dropped.add(run)
	}
	l.lines = slices.Delete(l.lines, keptLines, len(l.lines))
}

// distanceTo returns the time between the line's requests and the nearest of some sorted moments. It is zero outside
// of their range.
func (run *line) distanceTo(moments []time.Time) time.Duration {
	next, _ := slices.BinarySearchFunc(moments, run.first, time.Time.Compare)
	if next == 0 || next == len(moments) {
		return 0
	}
	return max(0, min(run.first.Sub(moments[next-1]), moments[next].Sub(run.last)))
}
