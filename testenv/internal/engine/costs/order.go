package costs

import (
	"cmp"
	"maps"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

// excesses returns what makes an episode a suspect.
func (s Suspect) excesses() []schedule.Bound { return s.Head.Exceeded(s.Base) }

// inTurns queues each suspect under its rarest excess, the shortest first, and takes one from each queue in turn. A cost
// that hundreds of episodes have, such as that of an open bug, then keeps no other from being compared.
func inTurns(suspects []Suspect) (ordered []Suspect) {
	frequency := map[string]int{}
	for _, s := range suspects {
		for _, bound := range s.excesses() {
			frequency[bound.Cost]++
		}
	}
	queues := map[string][]Suspect{}
	for _, s := range slices.SortedStableFunc(slices.Values(suspects), func(a, b Suspect) int { return len(a.Schedule) - len(b.Schedule) }) {
		var rarest string
		for _, bound := range s.excesses() {
			if rarest == "" || frequency[bound.Cost] < frequency[rarest] {
				rarest = bound.Cost
			}
		}
		queues[rarest] = append(queues[rarest], s)
	}
	names := slices.SortedFunc(maps.Keys(queues), byImportance)
	for turn := 0; len(ordered) < len(suspects); turn++ {
		for _, name := range names {
			if turn < len(queues[name]) {
				ordered = append(ordered, queues[name][turn])
			}
		}
	}
	return ordered
}

// byImportance orders the names of costs. Those with an unknown unit come last.
func byImportance(a, b string) int {
	return cmp.Or(cmp.Compare(uint(rank(a)), uint(rank(b))), cmp.Compare(a, b))
}
