package check

import (
	"fmt"
	"maps"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

// A goroutine that waits for work is parked, however long the machine then keeps it waiting for a CPU.
// Only one that has used up its time slice is seen in the middle of its code. So this rule counts
// goroutine profiles, not CPU time, and load does not change its verdict.
const (
	// busyScore is how many profiles must show a goroutine running.
	busyScore = 8
	// suspectScore is the lowest score of a goroutine that is still watched at the end.
	suspectScore = 2
)

// Loops scores goroutines by their names. The zero value has seen no profile.
type Loops struct {
	scores map[string]int
	// credit is the part of a score that work explains.
	credit map[string]int
	// found has where those goroutines were last seen whose score, less their credit, has reached busyScore.
	found map[string]string
}

// Add scores the next profile. Running goroutines gain a point. The others lose two points and not their whole score,
// because even a busy loop is occasionally parked.
func (l *Loops) Add(p history.Profile) {
	if l.scores == nil {
		*l = Loops{map[string]int{}, map[string]int{}, map[string]string{}}
	}
	for _, name := range p.Cleared {
		delete(l.scores, name)
	}
	for _, name := range p.Watched {
		if l.IsSuspect(name) {
			l.scores[name] = suspectScore
			l.credit[name] = suspectScore
		}
	}
	for name := range l.scores {
		if _, runs := p.Running[name]; !runs {
			l.scores[name] -= 2
		}
	}
	maps.DeleteFunc(l.scores, func(_ string, score int) bool { return score <= 0 })
	for name, place := range p.Running {
		l.scores[name]++
		if l.scores[name]-l.credit[name] >= busyScore {
			l.found[name] = place
		}
	}
}

// Scored returns the goroutines that were running in recent profiles, sorted.
func (l *Loops) Scored() []string { return slices.Sorted(maps.Keys(l.scores)) }

// IsSuspect reports whether a goroutine has been running so often that further profiles have to decide.
func (l *Loops) IsSuspect(name string) bool { return l.scores[name] >= suspectScore }

// Found returns the goroutines that are in a busy loop, sorted.
func (l *Loops) Found() []string { return slices.Sorted(maps.Keys(l.found)) }

// busyLoops returns the goroutines that have kept running. It finds none after a retry storm, whose goroutines are running in some
// profiles and waiting for a response in others, so that chance would decide.
func busyLoops(v *View) (found []Violation) {
	if slices.ContainsFunc(v.Retries, func(r *history.Retries) bool { return IsStorm(*r) }) {
		return nil
	}
	var loops Loops
	for _, p := range v.Profiles {
		loops.Add(*p)
	}
	for _, name := range loops.Found() {
		found = append(found, Violation{Text: fmt.Sprintf("%s (last seen in %s)", name, loops.found[name])})
	}
	return found
}
