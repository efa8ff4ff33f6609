package numbered

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

// model describes a healthy consumer.
type model struct {
	// batch is the number of messages that the consumer waits for.
	batch                       int
	start, perMessage, perBatch time.Duration
	beginsAtEnd                 bool
}

// simulation runs a feed and a model on a simulated clock.
type simulation struct {
	model
	pace          *pace
	now, resumes  time.Duration
	last          history.ID
	stored, taken []history.ID
}

// run returns the time until done reports true, or the limit.
func (s *simulation) run(limit time.Duration, done func() bool) time.Duration {
	began := s.now
	for ; s.now-began < limit && !done(); s.now += 10 * time.Millisecond {
		now := time.Unix(0, 0).Add(s.now)
		for p := range s.pace.partitions {
			if s.now%waits.Feed == 0 && s.pace.wants(p, now) {
				s.last++
				s.pace.noteAppended(s.last, p, now)
				s.stored = append(s.stored, s.last)
			}
		}
		if s.beginsAtEnd && s.now < s.start {
			s.stored = nil
		}
		s.consume(now)
	}
	return s.now - began
}

func (s *simulation) consume(now time.Time) {
	for n := max(1, s.batch); s.now >= s.resumes; {
		switch {
		case len(s.taken) > 0:
			s.pace.noteHandled(s.taken[0], now)
			s.taken = s.taken[1:]
			s.resumes = s.now + s.perMessage
		case len(s.stored) >= n:
			s.taken, s.stored = s.stored[:n], s.stored[n:]
			s.resumes = s.now + s.perBatch
		default:
			return
		}
	}
}

func never() bool { return false }

func TestHealthyConsumersCatchUpWithTheFeed(t *testing.T) {
	const slow = 100 * time.Millisecond
	for name, m := range map[string]model{
		"fast":                    {},
		"barely fast enough":      {perMessage: 40 * time.Millisecond},
		"slow":                    {perMessage: slow, start: 3 * time.Second},
		"very slow":               {perMessage: time.Second, start: 3 * time.Second},
		"slow and late":           {perMessage: slow, start: 15 * time.Second},
		"slow from the end":       {perMessage: slow, start: 10 * time.Second, beginsAtEnd: true},
		"full batches":            {batch: 300},
		"batches to a slow store": {batch: 50, perBatch: 5 * time.Second},
		"slow within a batch":     {batch: 80, perMessage: slow},
	} {
		for _, partitions := range []int{1, 3, 12} {
			for _, outage := range []time.Duration{2 * time.Second, 2 * time.Minute} {
				t.Run(fmt.Sprint(name, "/", partitions, "/", outage), func(t *testing.T) {
					s := &simulation{model: m, pace: newPace(partitions), resumes: m.start}
					require.Less(t, s.run(time.Hour, func() bool { return s.pace.firstUnreached() < 0 }), 45*time.Second)
					s.run(75*time.Second, s.pace.isSettled)
					s.pace.freezeBatchSize()
					s.resumes = s.now + outage
					s.run(outage, never)
					for range 3 {
						due := s.last
						isHandled := func() bool { return !slices.Contains(s.stored, due) && !slices.Contains(s.taken, due) }
						assert.Less(t, s.run(time.Hour, isHandled), 30*time.Second)
						s.run(time.Minute, never)
						assert.Greater(t, s.last, due+30, "the feed continues")
					}
				})
			}
		}
	}
}

func TestFastConsumerGetsTwentyMessagesASecond(t *testing.T) {
	s := &simulation{pace: newPace(3)}
	s.run(10*time.Second, never)
	assert.EqualValues(t, 3*200, s.last)
}

func newPace(partitions int) *pace {
	return &pace{partitions: make([]progress, partitions)}
}
