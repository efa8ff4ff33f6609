package gate

import (
	"slices"
	"strings"
)

// firstRace has the two accesses of the race detector's first report. They name the code at fault, and come
// too early to be among a test's last lines.
type firstRace struct {
	lines    []string
	complete bool
}

func (r *firstRace) read(line string) {
	switch {
	case r.complete, len(r.lines) == 0 && line != "WARNING: DATA RACE":
	case strings.HasPrefix(line, "Goroutine "), len(r.lines) == 2*tailLines:
		r.complete = true
	default:
		r.lines = append(r.lines, line)
	}
}

// before returns the accesses, if there was a race, followed by a test's last lines.
func (r *firstRace) before(last []string) []string {
	if !r.complete {
		return last
	}
	return slices.Concat(r.lines, []string{"..."}, last)
}
