package monitor

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

func TestSamplerWatchesSuspectsAndRecordsOnlyWhatCounts(t *testing.T) {
	all := func(string) bool { return true }
	steps := map[rune]func(*Sampler){
		'r': func(s *Sampler) { s.AddProfile(map[string]string{"loop": "there"}) },
		'.': func(s *Sampler) { s.AddProfile(nil) },
		'c': func(s *Sampler) { s.NoteWork(all, false) },
		'w': func(s *Sampler) { s.NoteWork(all, true) },
		'|': (*Sampler).KeepOnlySuspects,
		'S': func(s *Sampler) { s.AddRetries(history.Retries{Requests: 1}) },
		'#': func(s *Sampler) { s.AddCensus(history.Census{Held: history.Counts{"loop": 1}}) },
	}
	for script, want := range map[string]struct {
		events              int
		isUndecided, isBusy bool
	}{
		"..........":    {},
		"..r.......":    {events: 2},
		"rr":            {events: 2, isUndecided: true},
		"rrrrrrrr":      {events: 8, isBusy: true},
		"rrrrrcr":       {events: 6},
		"rrrrrwr":       {events: 6, isUndecided: true},
		"rrrrrw.":       {events: 6},
		"rr|rrrrrr":     {events: 8, isBusy: true},
		"r|rrrrrrrrr":   {events: 1},
		"rrc|rrrrrrrrr": {events: 2},
		"rr|.rrrrrrrrr": {events: 3},
		"rrSrrrrrrrr":   {events: 3},
		"###":           {events: 1},
	} {
		s := Sampler{History: history.New(history.Promises{})}
		for _, step := range script {
			steps[step](&s)
		}
		assert.Equal(t, want.events, s.History.Now(), script)
		assert.Equal(t, want.isUndecided, !s.IsDecided(), script)
		assert.Equal(t, want.isBusy, check.Apply(s.History, check.GoroutinesNoBusyLoop).Err() != nil, script)
	}
}
