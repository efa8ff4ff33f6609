// Package costs compares what one episode costs with two versions of a client: failed checks, errors, time, requests and duplicates.
//
// No cost is a regression in itself, so only faultgate compare can judge one. It runs the exploration of a client three times,
// and each run hands the remaining suspects to the next in a file:
//
//  1. The head explores, and writes the costs of its episodes.
//  2. The base replays those, and keeps the ones in which it always costs far less.
//  3. The head replays these, and keeps the ones in which it costs that much again. It adds a bound to their schedules.
//
// A schedule with a bound is a trial like any other.
package costs

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

// Costs has those of an episode, by names such as "send-errors", "close-ms" and "metadata-requests".
type Costs map[string]int

// The units with which the names end.
const (
	// Failures follows the name of a check. Both versions may fail it, in different episodes.
	Failures   = "-failures"
	Errors     = "-errors"
	Duplicates = "-duplicates"
	Time       = "-ms"
	Requests   = "-requests"
)

// margin says what is far more than the base's cost: more than factor times it, plus slack.
type margin struct {
	unit          string
	factor, slack int
}

// margins begins with what matters most to an application.
var margins = []margin{{Failures, 0, 0}, {Errors, 0, 0}, {Duplicates, 3, 3}, {Time, 2, 500}, {Requests, 3, 20}}

func rank(name string) int {
	return slices.IndexFunc(margins, func(m margin) bool { return strings.HasSuffix(name, m.unit) })
}

// Max returns the higher of each cost.
func (c Costs) Max(other Costs) Costs {
	all := Costs{}
	for _, one := range []Costs{c, other} {
		for name, n := range one {
			all[name] = max(all[name], n)
		}
	}
	return all
}

// Exceeded returns the bounds that the base keeps with a margin and c does not, the most important first.
func (c Costs) Exceeded(base Costs) (bounds []schedule.Bound) {
	// A base that has given up has saved the time and the requests of the head's further attempts.
	gaveUp := slices.ContainsFunc(slices.Collect(maps.Keys(base)), func(name string) bool {
		return strings.HasSuffix(name, Errors) && base[name] > 0 && c[name] == 0
	})
	for name, n := range c {
		i := rank(name)
		if i < 0 {
			continue
		}
		m := margins[i]
		switch {
		case m.factor == 0 && base[name] > 0: // how many calls one fault fails is a matter of timing
		case m.factor > 0 && gaveUp:
		case m.unit == Requests && base[name] == 0: // the head has a new feature
		case n > m.factor*base[name]+m.slack:
			bounds = append(bounds, schedule.Bound{Cost: name, Max: m.factor*base[name] + m.slack})
		}
	}
	slices.SortFunc(bounds, func(a, b schedule.Bound) int { return cmp.Or(rank(a.Cost)-rank(b.Cost), cmp.Compare(a.Cost, b.Cost)) })
	return bounds
}

// Notable reports whether any base could cost far less.
func (c Costs) Notable() bool { return c.Rank() < len(margins) }

// Rank orders episodes by their most important notable cost. It is zero if that is a failure.
func (c Costs) Rank() int {
	least := Costs{}
	for name := range c {
		if strings.HasSuffix(name, Requests) {
			least[name] = 1
		}
	}
	if bounds := c.Exceeded(least); len(bounds) > 0 {
		return rank(bounds[0].Cost)
	}
	return len(margins)
}
