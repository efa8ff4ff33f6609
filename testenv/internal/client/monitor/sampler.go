package monitor

import (
	"maps"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Sampler appends what a client does besides moving records to a history, for the rules of package check. It leaves out the
// samples that change no result, so that a long run has few. It is safe for concurrent use.
type Sampler struct {
	// History must not change.
	History *history.History

	// isUndecided is the opposite of [Sampler.IsDecided]. It is read for each message.
	isUndecided atomic.Bool

	mu     sync.Mutex
	census *history.Census
	loops  check.Loops
	// scored is the latest result of loops.Scored.
	scored []string
	// next collects the work for the next profile.
	next history.Profile
	// isNarrowed says that only the goroutines in finalists are still sampled.
	isNarrowed bool
	finalists  []string
}

func (s *Sampler) add(sample history.Sample) {
	s.History.Append(history.Event{Kind: history.Sampled, Sample: &sample})
}

// AddRetries appends the attempts during a fault. A storm ends the samples of goroutines, because it explains why they run.
func (s *Sampler) AddRetries(r history.Retries) {
	s.add(history.Sample{Retries: &r})
	if check.IsStorm(r) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.narrow(nil)
	}
}

// AddCensus appends what the clients hold.
func (s *Sampler) AddCensus(c history.Census) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !reflect.DeepEqual(&c, s.census) {
		s.census = &c
		s.add(history.Sample{Census: &c})
	}
}

// AddProfile appends the goroutines that run, as [history.Profile.Running] describes them. It keeps the map.
func (s *Sampler) AddProfile(running map[string]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isNarrowed {
		maps.DeleteFunc(running, func(name, _ string) bool { return !slices.Contains(s.finalists, name) })
	}
	if len(running)+len(s.scored) == 0 {
		return
	}
	p := s.next
	p.Running = running
	s.next = history.Profile{}
	s.add(history.Sample{Profile: &p})
	s.loops.Add(p)
	s.scored = s.loops.Scored()
	s.finalists = seq.Filter(s.finalists, s.hasScore)
	s.isUndecided.Store(len(s.loops.Found()) == 0 && slices.ContainsFunc(s.scored, s.loops.IsSuspect))
}

// NoteWork records that some goroutines have done work, which explains why they were running. With keepsWatching, they remain
// suspects until they are seen to wait.
func (s *Sampler) NoteWork(hasWorked func(name string) bool, keepsWatching bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	names := &s.next.Cleared
	if keepsWatching {
		names = &s.next.Watched
	}
	for _, name := range s.scored {
		if hasWorked(name) && !slices.Contains(*names, name) {
			*names = append(*names, name)
		}
	}
}

// KeepOnlySuspects limits the further profiles to the goroutines that are suspects now.
func (s *Sampler) KeepOnlySuspects() {
	s.mu.Lock()
	defer s.mu.Unlock()
	isSuspect := func(name string) bool { return s.loops.IsSuspect(name) && !slices.Contains(s.next.Cleared, name) }
	s.narrow(seq.Filter(s.scored, isSuspect))
}

func (s *Sampler) narrow(finalists []string) {
	s.isNarrowed = true
	s.finalists = finalists
	if len(finalists) == 0 {
		s.scored = nil
		s.isUndecided.Store(false)
	}
}

// HasScore reports whether a goroutine was running in recent profiles.
func (s *Sampler) HasScore(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hasScore(name)
}

func (s *Sampler) hasScore(name string) bool { return slices.Contains(s.scored, name) }

// IsDecided reports whether a busy loop was found, or no goroutine is a suspect.
func (s *Sampler) IsDecided() bool { return !s.isUndecided.Load() }

// Growth returns a function that reports how much a count has grown. A nil count stays zero.
func Growth(count func() int) func() int {
	if count == nil {
		return func() int { return 0 }
	}
	before := count()
	return func() int { return count() - before }
}
