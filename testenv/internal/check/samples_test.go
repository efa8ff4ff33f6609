package check

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// violates reports whether samples violate a check. It requires the same result from their saved history.
func violates(t *testing.T, c Check, samples ...history.Sample) bool {
	t.Helper()
	h := history.New(history.Promises{})
	for _, s := range samples {
		h.Append(history.Event{Kind: history.Sampled, Sample: &s})
	}
	result := Apply(h, c)
	h.Append(result.Event())
	later := history.Sample{Retries: &history.Retries{}, Census: &history.Census{IsClosed: true}}
	h.Append(history.Event{Kind: history.Sampled, Sample: &later})
	var file bytes.Buffer
	require.NoError(t, h.Save(&file))
	saved, err := history.Load(&file)
	require.NoError(t, err)
	all, err := Rejudge(saved)
	require.NoError(t, err)
	require.Equal(t, result.Violations, all[0].Again.Violations)
	return result.Err() != nil
}

func TestEachKindOfAttemptHasItsLimit(t *testing.T) {
	type retries = history.Retries
	const took = 2 * time.Second
	for name, tt := range map[string]struct {
		atLimit retries
		count   func(*retries) *int
	}{
		"a claim's lookups": {
			retries{Took: took, Clients: 2, Calls: 10, Requests: 650}, func(r *retries) *int { return &r.Requests },
		},
		"a case's dials, which messages do not explain": {
			retries{Took: took, Clients: 3, Calls: 10, Messages: 100, FailedDials: 2150}, func(r *retries) *int { return &r.FailedDials },
		},
		"a case's errors": {
			retries{Took: took, Clients: 3, Calls: 10, Messages: 100, Errors: 1450}, func(r *retries) *int { return &r.Errors },
		},
		"a producer's reconnects": {
			retries{Took: 8 * time.Second, Reconnects: 200}, func(r *retries) *int { return &r.Reconnects },
		},
		"the dials of a dependency": {
			retries{Took: took, Messages: 10, DependencyDials: 950}, func(r *retries) *int { return &r.DependencyDials },
		},
		"the calls of a dependency": {
			retries{Took: took, Clients: 1, DependencyCalls: 30_000}, func(r *retries) *int { return &r.DependencyCalls },
		},
		"the calls of a large pool": {
			retries{Took: took, Clients: 200, DependencyCalls: 60_000}, func(r *retries) *int { return &r.DependencyCalls },
		},
	} {
		above := tt.atLimit
		*tt.count(&above)++
		assert.False(t, violates(t, RetriesBackOff, history.Sample{Retries: &tt.atLimit}), name)
		assert.True(t, violates(t, RetriesBackOff, history.Sample{Retries: &above}), name)
		assert.False(t, violates(t, RetriesBackOff, history.Sample{Retries: &above}, history.Sample{Retries: &tt.atLimit}), name)
	}
}

func TestBusyLoopNeedsManyProfilesWithoutWork(t *testing.T) {
	running, loop := map[string]string{"loop": "there"}, []string{"loop"}
	samples := map[rune]history.Sample{
		'r': {Profile: &history.Profile{Running: running}},
		'.': {Profile: &history.Profile{}},
		'c': {Profile: &history.Profile{Running: running, Cleared: loop}},
		'w': {Profile: &history.Profile{Running: running, Watched: loop}},
		'o': {Profile: &history.Profile{Running: running, Cleared: []string{"other"}}},
		'S': {Retries: &history.Retries{Requests: 1}},
	}
	for pattern, isBusy := range map[string]bool{
		"rrrrrrrr": true, "rrrr.rrrrrr": true, "rrrrrrrr....": true, "rrrrrrr....": false, "rr.rr.rr.rr.rr.rr.rr..": false,
		"rrrrrrrcrrrrrr": false, "rrrrrrrcrrrrrrr": true, "rrrrrrrwrrrrrr": false, "rrrrrrrwrrrrrrr": true, "rrrroooo": true,
		"rrrrrrrrS": false,
	} {
		all := seq.Map([]rune(pattern), func(r rune) history.Sample { return samples[r] })
		assert.Equal(t, isBusy, violates(t, GoroutinesNoBusyLoop, all...), pattern)
	}
}

func sampleOf(c history.Census) history.Sample { return history.Sample{Census: &c} }

func TestOnlyClientsThatWereNeverClosedAreAbandoned(t *testing.T) {
	for name, tt := range map[string]struct {
		base, open, closed int
		isLeak             bool
	}{
		"a further client for each error":       {1, 19, 18, true},
		"clients with two such goroutines":      {2, 8, 6, true},
		"a pool that is closed":                 {1, 19, 0, false},
		"one further client":                    {1, 2, 1, false},
		"a Close that leaves some of its own":   {5, 25, 24, false},
		"goroutines of the process":             {1, 9, 9, false},
		"a client that starts during the fault": {0, 9, 8, false},
	} {
		assert.Equal(t, tt.isLeak, violates(t, ResourcesBounded,
			sampleOf(history.Census{Held: history.Counts{"loop": tt.base}}),
			sampleOf(history.Census{Held: history.Counts{"loop": tt.open}}),
			sampleOf(history.Census{Held: history.Counts{"loop": tt.closed}, IsClosed: true}),
		), name)
	}
}

func TestServiceMayGrowAPoolButNotMultiplyItsClients(t *testing.T) {
	for name, tt := range map[string]struct {
		kind                       string
		base, open, workers, added int
		isLeak                     bool
	}{
		"a client for each error":            {kind: "client", base: 1, open: 20, workers: 1, isLeak: true},
		"five further clients":               {kind: "client", base: 1, open: 6, workers: 1, isLeak: true},
		"four further clients":               {kind: "client", base: 1, open: 5, workers: 1},
		"a client for each worker":           {kind: "client", base: 1, open: 20, workers: 19},
		"instances that the case has added":  {kind: "client", base: 2, open: 12, added: 5},
		"a large pool that doubles":          {kind: "client", base: 10, open: 20},
		"a goroutine for each partition":     {kind: "partition", base: 1, open: 20},
		"a connection for each message":      {kind: history.Connections, base: 5, open: 41, isLeak: true},
		"connections on demand":              {kind: history.Connections, base: 5, open: 40},
		"connections of each worker":         {kind: history.Connections, base: 2, open: 80, workers: 40},
		"a service that has connected later": {kind: history.Connections, open: 50},
	} {
		assert.Equal(t, tt.isLeak, violates(t, ResourcesBounded,
			sampleOf(history.Census{Held: history.Counts{tt.kind: tt.base}, Workers: tt.workers}),
			sampleOf(history.Census{Held: history.Counts{tt.kind: tt.open}, Closers: tt.added, OfClients: map[string]bool{"client": true}}),
		), name)
	}
}

func TestGrowthWithEachOfManyOutagesIsALeak(t *testing.T) {
	for name, tt := range map[string]struct {
		// counts has the count after each number of outages, or zero if there is no census.
		counts []int
		isLeak bool
	}{
		"one for each outage":                 {[]int{3, 4, 5, 6, 7, 8, 9, 10, 11}, true},
		"the rounds of a claim":               {[]int{0, 4, 0, 0, 0, 8, 0, 0, 0, 12}, true},
		"two for every second outage":         {[]int{3, 3, 5, 5, 7, 7, 9, 9, 11, 11, 13}, true},
		"a leak beside one that was closing":  {[]int{3, 4, 5, 6, 7, 8, 10, 10, 11, 12, 13}, true},
		"too few outages":                     {[]int{3, 4, 5, 6, 7, 8, 9, 10}, false},
		"a pool that fills up":                {[]int{3, 5, 7, 9, 11, 13, 13, 13, 13, 13, 13}, false},
		"a pool in a claim":                   {[]int{0, 4, 0, 0, 0, 8, 0, 0, 0, 10}, false},
		"censuses before it has reconnected":  {[]int{9, 1, 1, 9, 1, 1, 1, 1, 1, 1, 10}, false},
		"a few that it needs only at the end": {[]int{3, 3, 3, 3, 3, 3, 3, 4, 5, 6, 6}, false},
	} {
		for _, kind := range []string{history.Connections, "loop"} {
			var all []history.Sample
			for round, n := range tt.counts {
				if n > 0 {
					all = append(all, sampleOf(history.Census{Rounds: round, Held: history.Counts{kind: n}}))
				}
			}
			assert.Equal(t, tt.isLeak, violates(t, ResourcesBounded, all...), "%s: %s", name, kind)
		}
	}
}

func TestGoroutineOfOneClosedClientMayBelongToTheProcess(t *testing.T) {
	type left = []history.Leftover
	for name, tt := range map[string]struct {
		left   left
		isLeak bool
	}{
		"none":                    {nil, false},
		"those of one client":     {left{{Function: "f", Client: 1}, {Function: "f", Client: 1}}, false},
		"others of two clients":   {left{{Function: "f", Client: 1}, {Function: "g", Client: 2}}, false},
		"the same of two clients": {left{{Function: "f", Client: 1}, {Function: "f", Client: 2}}, true},
		"after the first use":     {left{{Function: "f", Client: 2, FollowsFirstUse: true}}, true},
		"one that usually ends":   {left{{Function: "f", Client: 1, EndsElsewhere: true}}, true},
	} {
		assert.Equal(t, tt.isLeak, violates(t, GoroutinesReleased, sampleOf(history.Census{IsClosed: true, Left: tt.left})), name)
	}
}

func TestConnectionsOfReplacedClientsCountIfTheyAddUp(t *testing.T) {
	closed := func(rounds, open int) history.Sample {
		return sampleOf(history.Census{IsClosed: true, Rounds: rounds, Held: history.Counts{history.Connections: open}})
	}
	assert.False(t, violates(t, ConnectionsReleased, closed(0, 1), closed(0, 0)))
	assert.True(t, violates(t, ConnectionsReleased, closed(0, 1)))
	assert.False(t, violates(t, ConnectionsReleased, closed(0, 2), closed(4, 4)))
	assert.True(t, violates(t, ConnectionsReleased, closed(0, 2), closed(4, 5)))
}

func TestStoredResultWithoutSamplesIsKept(t *testing.T) {
	const header = `{"history_format":1}` + "\n"
	h, err := history.Load(strings.NewReader(header + `{"seq":1,"kind":"check-failed","name":"retries/back-off"}`))
	require.NoError(t, err)
	all, err := Rejudge(h)
	require.NoError(t, err)
	assert.Nil(t, all[0].Again)

	_, err = history.Load(strings.NewReader(header + `{"seq":1,"kind":"sampled"}`))
	assert.EqualError(t, err, "line 2: event 1 has no sample")
}
