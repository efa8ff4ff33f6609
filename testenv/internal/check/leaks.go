package check

import (
	"fmt"
	"maps"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// The rules in this file compare the latest census with earlier ones. A client may hold more than at first, as when a pool grows,
// so each rule needs a sign that the growth does not end.
const (
	// LeakRounds is the number of outages in which a correct client may still open connections or start goroutines on demand.
	// Growth with each of as many further outages is a leak.
	LeakRounds = 4
	// minAbandoned is the fewest goroutines of one kind that count as a leak after the clients were closed.
	minAbandoned = 3
	// MinPiledUp is the fewest further clients that count as a leak while they are open. A service may open a few when it first
	// needs them, such as the producers of its retry topics.
	MinPiledUp = 5
	// spareConnections is how many connections a service may open on demand, besides doubling those that it had.
	spareConnections = 30
)

// Grown returns the kinds whose number has grown by at least n since base, sorted.
func Grown(base, now history.Counts, n int) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(now)), func(kind string) bool { return now[kind] < base[kind]+n })
}

func censuses(v *View, isClosed bool) []*history.Census {
	return seq.Filter(v.Censuses, func(c *history.Census) bool { return c.IsClosed == isClosed })
}

// piledUp returns what has grown without bound since the first census of the open clients.
func piledUp(v *View) (found []Violation) {
	open := censuses(v, false)
	if len(open) == 0 {
		return nil
	}
	g := growth{first: open[0], open: open[len(open)-1]}
	g.early = peaks(open, LeakRounds/2)
	g.earlier = peaks(open, g.open.Rounds-LeakRounds)
	latest := v.Censuses[len(v.Censuses)-1]
	for _, kind := range Grown(g.first.Held, g.open.Held, 1) {
		var how string
		switch {
		case latest.IsClosed:
			how = seq.When(g.isAbandoned(kind, latest.Held[kind]), fmt.Sprintf(", and %d after the clients were closed", latest.Held[kind]))
		case g.continues(kind):
			how = fmt.Sprintf(" after %d outages", g.open.Rounds)
		case g.hasMultiplied(kind):
			how = " while the service runs"
		}
		if how != "" {
			found = append(found, Violation{Text: fmt.Sprintf("%s (%d, then %d%s)", kind, g.first.Held[kind], g.open.Held[kind], how)})
		}
	}
	return found
}

// growth has the first and the latest census of the open clients.
type growth struct {
	first, open *history.Census
	// early has the highest counts of the first outages, and earlier those from before the latest [LeakRounds].
	early, earlier history.Counts
}

// peaks returns the highest count of each kind up to a round.
func peaks(all []*history.Census, round int) history.Counts {
	highest := history.Counts{}
	for _, c := range all {
		for kind, n := range c.Held {
			if c.Rounds <= round {
				highest[kind] = max(highest[kind], n)
			}
		}
	}
	return highest
}

// ofAdded returns how many of a kind belong to the clients and instances that the test itself has added.
func (g growth) ofAdded(kind string) int {
	return max(0, g.open.Closers-g.first.Closers) * g.first.Held[kind]
}

// continues reports whether a kind has grown with each of the latest outages. One less is enough if it has grown with most of
// the earlier ones too, because an earlier census may have counted one that was about to end.
func (g growth) continues(kind string) bool {
	if g.open.Rounds < 2*LeakRounds {
		return false
	}
	held := g.open.Held[kind] - g.ofAdded(kind)
	recent := held - g.earlier[kind]
	hasAlwaysGrown := 4*(held-g.early[kind]) > 3*(g.open.Rounds-LeakRounds/2)
	return recent >= LeakRounds || recent == LeakRounds-1 && hasAlwaysGrown
}

// hasMultiplied reports whether there are more clients than a pool with one for each worker has. Only the goroutines of a
// constructor count clients, because the others also grow with the partitions and the connections of one client.
func (g growth) hasMultiplied(kind string) bool {
	base := g.first.Held[kind]
	further := g.open.Held[kind] - base
	unexplained := further - g.ofAdded(kind)
	if kind == history.Connections {
		return base > 0 && unexplained > (1+g.first.Workers)*base+spareConnections
	}
	isMany := base > 0 && further >= max(MinPiledUp, minAbandoned*base)
	return isMany && g.open.OfClients[kind] && unexplained > g.first.Workers
}

// isAbandoned reports whether a kind belongs to clients that were opened and never closed. left is its count after the closing.
//
// A case has too few faults to show that growth never ends. Closing shows it instead, because it ends all goroutines of a
// pool. A kind counts only if closing has ended as many as there were at first, so that a library whose Close always leaves
// some behind is not taken for a client that was never closed.
func (g growth) isAbandoned(kind string, left int) bool {
	base, open := g.first.Held[kind], g.open.Held[kind]
	endsWithClient := base > 0 && open-left >= base
	return endsWithClient && open >= base+minAbandoned && left >= minAbandoned
}

// leftGoroutines returns the goroutines that closed clients have left. A library may start some for the whole process on its
// first use, so those of a single client count only if that is ruled out.
func leftGoroutines(v *View) []Violation {
	closed := censuses(v, true)
	if len(closed) == 0 {
		return nil
	}
	left := closed[len(closed)-1].Left
	client := map[string]int64{}
	leaks := map[string]bool{}
	for _, l := range left {
		other, isSeen := client[l.Function]
		isOfSeveral := isSeen && other != l.Client
		leaks[l.Function] = leaks[l.Function] || isOfSeveral || l.FollowsFirstUse || l.EndsElsewhere
		client[l.Function] = l.Client
	}
	counts := map[string]int{}
	for _, l := range left {
		if leaks[l.Function] {
			counts[l.Origin] += l.Count
		}
	}
	return seq.Map(slices.Sorted(maps.Keys(counts)), func(origin string) Violation {
		return Violation{Text: fmt.Sprintf("%d in %s", counts[origin], origin)}
	})
}

// leftConnections returns the connections that closed clients have left. After restarts, they count only if they have added up.
// The others belong to a pool of the process, or to an earlier test. One of those may have been closing at the first census.
func leftConnections(v *View) []Violation {
	closed := censuses(v, true)
	if len(closed) == 0 {
		return nil
	}
	latest := closed[len(closed)-1]
	open, limit := latest.Held[history.Connections], 1
	if latest.Rounds > 0 {
		limit = closed[0].Held[history.Connections] + latest.Rounds - 1
	}
	if open < limit {
		return nil
	}
	return []Violation{{Text: fmt.Sprint(open) + seq.When(latest.Rounds > 0, ", and their number grew with the restarts")}}
}
