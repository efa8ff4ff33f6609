// Package requests is the form of a broker's request table. Each suite has one table, from which it derives the
// trials of the sweep and the faults of episodes, so both know a request by the same name.
package requests

import (
	"cmp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/explore"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/trial"
	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

// Row is a kind of request. W identifies it in the broker's protocol.
type Row[W any] struct {
	Name string
	Wire W
	// Sweep is nil if the sweep leaves the request out.
	Sweep Phases
	// Weights, AtStart and Causes are those of [explore.Request]. Without weights, episodes leave the request out.
	Weights map[schedule.Kind]int
	AtStart bool
	Causes  []string
}

// Phases has the parts of a client that send a request, each with its [trial.Request.Phases].
type Phases = map[conformance.Part][]sweep.Phase

// Table has the requests of one protocol. The schedule of a seed depends on their order.
type Table[W any] []Row[W]

// Episodes returns the requests of episodes. complete adds the faults of a row.
func (t Table[W]) Episodes(complete func(*explore.Request, W)) (all []explore.Request) {
	for _, row := range t {
		if row.Weights != nil {
			q := explore.Request{Name: row.Name, Weights: row.Weights, AtStart: row.AtStart, Causes: row.Causes}
			complete(&q, row.Wire)
			all = append(all, q)
		}
	}
	return all
}

// Swept returns the requests of the sweep. complete adds the faults of a row. A request that both parts send
// becomes two, such as "consumer-metadata" and "producer-metadata".
//
// The trials of the requests in first start in that order. The others follow, the consumer's before the producer's.
func Swept[W any, D conformance.Driver](t Table[W], complete func(*trial.Request[D], W), first ...string) []trial.Request[D] {
	prefixes := map[conformance.Part]string{conformance.Consumer: "consumer-", conformance.Producer: "producer-"}
	var all []trial.Request[D]
	for _, part := range []conformance.Part{conformance.Consumer, conformance.Producer} {
		for _, row := range t {
			phases, sends := row.Sweep[part]
			if !sends {
				continue
			}
			q := trial.Request[D]{Name: row.Name, Of: part, Phases: phases}
			if len(row.Sweep) > 1 {
				q.Name = prefixes[part] + q.Name
			}
			complete(&q, row.Wire)
			all = append(all, q)
		}
	}
	rank := func(q trial.Request[D]) int {
		if i := slices.Index(first, q.Name); i >= 0 {
			return i
		}
		return len(first)
	}
	slices.SortStableFunc(all, func(a, b trial.Request[D]) int { return cmp.Compare(rank(a), rank(b)) })
	return all
}
