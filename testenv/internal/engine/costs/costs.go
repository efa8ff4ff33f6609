// Package costs compares what one episode costs with two versions of a client: failed checks, errors, time, requests and duplicates.
//
// No cost is a regression in itself: faultgate compare reports a higher one as a change. It runs the exploration of a client three times,
// and each run hands the remaining suspects to the next in a file:
//
//  1. The head explores, and writes the costs of its episodes.
//  2. The base replays those, and keeps the ones in which it always costs far less.
//  3. The head replays these, and keeps the ones in which it costs that much again. It adds a bound to their schedules.
//
// A schedule with a bound is a trial like any other.
package costs

import (
	"maps"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

// Costs has an episode's costs, by names such as "send-errors", "close-ms" and "metadata-requests".
type Costs map[string]int

// The units with which the names end.
const (
	// Failures is appended to a check's name, and counts its failures. Both versions may fail a check, in different
	// episodes.
	Failures   = "-failures"
	Errors     = "-errors"
	Duplicates = "-duplicates"
	Time       = "-ms"
	// Omissions is appended to the name of something that a client has left out, such as the request that it should
	// send when it closes, and counts those omissions.
	Omissions = "-omissions"
	// Retries are requests that a fault has failed. No other traffic blurs them, so they have a narrower margin.
	Retries  = "-retries"
	Requests = "-requests"
)

// Excused counts the errors that are not costs, such as those after a cancellation. It only shows that a client has
// reported a denial.
const Excused = "excused"

// Unreported is a denial, such as a missing permission, that the client keeps retrying without telling the application.
// Quiet is not a cost: it marks an episode without an error, whether or not its denial took effect.
const (
	Unreported = "error" + Omissions
	Quiet      = "quiet"
)

// margin defines a cost far above the base's: more than factor times the base's cost, plus slack.
type margin struct {
	unit          string
	factor, slack int
}

func (m margin) bound(base int) int { return m.factor*base + m.slack }

// margins is ordered by importance to an application.
var margins = []margin{
	{unit: Failures}, {unit: Errors}, {unit: Duplicates, factor: 3, slack: 3}, {unit: Time, factor: 2, slack: 500}, {unit: Omissions},
	{unit: Retries, factor: 2, slack: 4}, {unit: Requests, factor: 3, slack: 20},
}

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

// Exceeded returns the bounds, derived from base plus a margin, that c exceeds, the most important first.
func (c Costs) Exceeded(base Costs) (bounds []schedule.Bound) {
	for name, n := range c {
		i := rank(name)
		if i < 0 {
			continue
		}
		m := margins[i]
		switch {
		case m.factor == 0 && base[name] > 0: // how many calls one fault fails is a matter of timing
		case name == Unreported && base[Quiet] > 0: // the base does not always report it, or does not always meet it
		case n > m.bound(base[name]):
			bounds = append(bounds, schedule.Bound{Cost: name, Max: m.bound(base[name])})
		}
	}
	slices.SortFunc(bounds, func(a, b schedule.Bound) int { return byImportance(a.Cost, b.Cost) })
	return bounds
}

// Failed reports whether a check has failed.
func (c Costs) Failed() bool { return len(c.in(Failures)) > 0 }

// Errors returns the costs that count errors.
func (c Costs) Errors() Costs { return c.in(Errors) }

func (c Costs) in(unit string) Costs {
	c = maps.Clone(c)
	maps.DeleteFunc(c, func(name string, _ int) bool { return !strings.HasSuffix(name, unit) })
	return c
}

// Notable reports whether c is far above zero, and so worth comparing with the base.
func (c Costs) Notable() bool { return len(c.Exceeded(nil)) > 0 }
