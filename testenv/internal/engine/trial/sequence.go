package trial

import (
	"math/rand/v2"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

// sequence returns a random sequence that begins with one of the single faults. A client mostly
// recovers by repeating the request or by doing what it did at its start, so the later faults hit those.
func (s Sweep[D]) sequence(random *rand.Rand, singles []sweep.Trial) sweep.Trial {
	trial := slices.Clone(pick(random, singles))
	_, part, _ := s.resolve(trial)
	for length := 2 + random.IntN(4)/3; len(trial) < length; {
		var next sweep.Step
		switch n := random.IntN(20); {
		case n == 0 && len(s.Events) > 0:
			w := pick(random, s.Events)
			next = sweep.Step{Request: Cluster, Fault: w.Name, Extent: pick(random, w.extents(sweep.Recovery))}
		case n < 10:
			next = s.randomStep(random, func(q Request[D]) bool { return q.Name == trial[0].Request })
		default:
			next = s.randomStep(random, func(q Request[D]) bool {
				return q.Of == part && (q.Recovers || slices.ContainsFunc(singles, func(t sweep.Trial) bool { return t[0].Request == q.Name }))
			})
		}
		next.Phase = sweep.Recovery
		trial = append(trial, next)
	}
	return trial
}

func (s Sweep[D]) randomStep(random *rand.Rand, wanted func(Request[D]) bool) sweep.Step {
	q := pick(random, slices.DeleteFunc(slices.Clone(s.Requests), func(q Request[D]) bool { return !wanted(q) }))
	w := pick(random, q.Faults)
	return sweep.Step{Request: q.Name, Fault: w.Name, Extent: pick(random, w.extents(sweep.Recovery))}
}

func pick[T any](random *rand.Rand, from []T) T { return from[random.IntN(len(from))] }

// reduce returns the shortest part of a failed sequence that also fails.
func reduce(trial sweep.Trial, fails func(sweep.Trial) bool) sweep.Trial {
	shorter := trial.Shorter()
	if i := slices.IndexFunc(shorter, fails); i >= 0 {
		return shorter[i]
	}
	return trial
}
