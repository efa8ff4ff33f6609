package kafkametadata

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

// pace is the pause between two records of a stream.
const pace = 5 * time.Millisecond

// stream sends numbered records to a topic, one after another, and records the results.
type stream struct {
	topic string
	first int // its first number
	end   context.CancelFunc
	done  chan struct{}

	records ledger.Ledger

	lock        sync.Mutex
	last        int             // the latest acknowledged number
	took        []time.Duration // the latency of each acknowledged record
	latest      error
	since       time.Time     // the latest acknowledgement, or the start
	gap         time.Duration // the longest time without one
	lastOutcome time.Time     // the latest outcome of either kind
}

// startStream sends the numbers from first on until stop is called, or the scenario ends.
func startStream(env *testenv.Env, c client, topic string, first int) *stream {
	ctx, end := context.WithCancel(env.Context())
	s := &stream{topic: topic, first: first, end: end, done: make(chan struct{}), since: time.Now()}
	env.Go(func(context.Context) {
		defer close(s.done)
		tick := time.NewTicker(pace)
		defer tick.Stop()
		for n := first; ; n++ {
			select {
			case <-ctx.Done():
			case <-tick.C:
			}
			if ctx.Err() != nil {
				return // even if both channels were ready
			}
			// Wait for a record in flight at the end, so that its outcome is known.
			began := time.Now()
			err := c.send(env.Context(), topic, strconv.Itoa(n))
			s.record(n, err, time.Since(began))
		}
	})
	return s
}

func (s *stream) record(n int, err error, took time.Duration) {
	s.lock.Lock()
	defer s.lock.Unlock()
	s.lastOutcome = time.Now()
	if err != nil {
		s.records.Failed(s.topic, n)
		s.latest = err
		return
	}
	s.records.Acknowledged(s.topic, n)
	s.last, s.took = n, append(s.took, took)
	s.gap = max(s.gap, time.Since(s.since))
	s.since = time.Now()
}

// sent returns how many records were acknowledged.
func (s *stream) sent() int { return s.records.Totals().Acknowledged }

// longestGap returns the longest time without an acknowledgement, including the current one.
func (s *stream) longestGap() time.Duration {
	s.lock.Lock()
	defer s.lock.Unlock()
	return max(s.gap, time.Since(s.since))
}

func (s *stream) resetGap() {
	s.lock.Lock()
	defer s.lock.Unlock()
	s.gap, s.since = 0, time.Now()
}

// failures returns how many records failed, and the latest error.
func (s *stream) failures() (int, error) {
	s.lock.Lock()
	defer s.lock.Unlock()
	return s.records.Totals().Failed, s.latest
}

// neverPauses is the probe "no record has failed and no gap is longer than maxGap".
func (s *stream) neverPauses(context.Context) error {
	if n, err := s.failures(); n > 0 {
		return fmt.Errorf("%d records to %q failed: %w", n, s.topic, err)
	}
	if gap := s.longestGap(); gap > maxGap {
		return fmt.Errorf("no record to %q was acknowledged for %v", s.topic, gap.Round(time.Millisecond))
	}
	return nil
}

// advances returns a probe that succeeds once some more records have been acknowledged.
func (s *stream) advances() testenv.Probe {
	const more = 20
	want := s.sent() + more
	return func(context.Context) error {
		if s.sent() >= want {
			return nil
		}
		n, err := s.failures()
		return errors.Join(fmt.Errorf("%d records to %q are acknowledged, %d of %d more, the longest gap being %v, and %d failed",
			s.sent(), s.topic, more-(want-s.sent()), more, s.longestGap().Round(time.Millisecond), n), err)
	}
}

// hasNewOutcome returns a probe that succeeds once a record has got its outcome after this call.
func (s *stream) hasNewOutcome() testenv.Probe {
	asked := time.Now()
	return func(context.Context) error {
		s.lock.Lock()
		defer s.lock.Unlock()
		if s.lastOutcome.After(asked) {
			return nil
		}
		return fmt.Errorf("the latest outcome of a record to %q is %v old", s.topic, time.Since(s.lastOutcome).Round(time.Millisecond))
	}
}

// stop ends the stream once the record in flight has its outcome.
func (s *stream) stop(ctx context.Context) error {
	s.end()
	select {
	case <-s.done:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("the last record to %q has no outcome: %w", s.topic, ctx.Err())
	}
}

// checkStored compares the records that were sent to a topic with those read back. Each acknowledged
// record must be there, in order and, if once is set, without duplicates; failed records may be
// there. Numbers below first belong to an earlier stream.
func checkStored(sent *ledger.Ledger, topic string, first int, read []string, once bool) error {
	there := sent.Reader()
	for _, value := range read {
		if n, err := strconv.Atoi(value); err == nil && n >= first { // other values are from probes
			there.Read(topic, n)
		}
	}
	if once {
		return there.Check(ledger.Limits{})
	}
	return there.Check(ledger.Limits{Repeats: ledger.InPlace})
}

// startStreams starts a stream to each topic, and returns when records of all streams are
// acknowledged.
func startStreams(env *testenv.Env, c client, topics ...string) []*stream {
	var all []*stream
	for _, topic := range topics {
		env.Within("the client sends to "+baseName(topic)+" before the fault", 20*time.Second, c.sends(topic))
		all = append(all, startStream(env, c, topic, 1))
	}
	for _, s := range all {
		env.Within("the stream to "+baseName(s.topic)+" flows", 10*time.Second, s.advances())
		s.resetGap()
	}
	return all
}

// neverPaused requires that no record of the streams has failed, and that no stream has paused for more than maxGap.
// The probe covers the whole life of each stream, plus the half second of Holds.
func neverPaused(env *testenv.Env, streams []*stream) {
	for _, s := range streams {
		env.Holds("the records to "+baseName(s.topic)+" never pause", 500*time.Millisecond, s.neverPauses)
		env.RecordCount("longest_gap_ms_"+baseName(s.topic), int(s.longestGap().Milliseconds()))
	}
}
