package servicetest

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/history"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// pollInterval is the pause between two reads of the output, which may start a process.
const pollInterval = 250 * time.Millisecond

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

func nothing(context.Context) error { return nil }

func (r *run) scaled(d time.Duration) time.Duration { return time.Duration(float64(d) * r.scale) }

func (r *run) pause(d time.Duration) { sleep(r.env.Context(), d) }

// allow waits for something that the service is not held to, and returns the last error if it has not happened.
func (r *run) allow(limit time.Duration, probe testenv.Probe) error {
	_, err := poll.Until(r.env.Context(), poll.Options{Budget: limit, Every: pollInterval}, probe)
	return err
}

// require retries a step of the harness. If that keeps failing, nothing is proven.
func (r *run) require(claim string, step testenv.Probe) {
	r.t.Helper()
	if err := r.allow(r.scaled(check.ReferenceWorks.Limit), step); err != nil {
		r.must(fmt.Errorf("%s: %w", claim, err))
	}
}

// paced slows down a probe of the Env's waits, and gives its error the symptom of the check.
func paced(c check.Check, probe testenv.Probe) testenv.Probe {
	return func(ctx context.Context) error {
		err := probe(ctx)
		if err != nil {
			sleep(ctx, pollInterval)
		}
		return withSymptom(c, err)
	}
}

func withSymptom(c check.Check, err error) error {
	if c.Symptom == "" {
		return err
	}
	return testenv.WithSymptom(c.Symptom, err)
}

func (r *run) named(c check.Check) testenv.NamedCheck {
	if c.Level == check.Advisory {
		return r.env.Named(c.ID).Advisory()
	}
	return r.env.Named(c.ID)
}

// await waits for a check within its limit.
func (r *run) await(c check.Check, probe testenv.Probe) bool {
	r.t.Helper()
	return r.named(c).Within(c.Text, c.Limit, paced(c, probe))
}

// conclude reports the result of a check that does not wait.
func (r *run) conclude(c check.Check, err error) bool {
	r.t.Helper()
	return r.named(c).Check(c.Text, func(context.Context) error { return withSymptom(c, err) })
}

// read returns the output by stream. IDs that were never sent are left out: they are digits of something else.
func (r *run) read(ctx context.Context) (streams [][]history.Stored, anonymous sightings, err error) {
	r.reading.Lock()
	defer r.reading.Unlock()
	seen, err := r.output(ctx)
	if err != nil {
		return nil, sightings{}, evidence.OfHarness(fmt.Errorf("read the output: %w", err))
	}
	sent := r.history.Len()
	for _, s := range seen.list {
		for len(streams) <= s.stream {
			streams = append(streams, nil)
		}
		if s.n >= 1 && s.n <= sent {
			streams[s.stream] = append(streams[s.stream], history.Stored{Offset: int64(len(streams[s.stream])), ID: history.ID(s.n)})
		}
	}
	return streams, sightings{anonymous: seen.anonymous, example: r.secrets.hideInExcerpt(seen.example)}, nil
}

// hasAll returns the probe that the output has every message that was accepted up to an event.
func (r *run) hasAll(asOf int) testenv.Probe {
	return func(ctx context.Context) error {
		streams, _, err := r.read(ctx)
		if err != nil {
			return err
		}
		return r.describe(check.Peek(r.history, asOf, streams).Evaluate(check.OutputNoLoss))
	}
}

// keysAfter returns how many keys have a message in the output that is newer than a mark.
func (r *run) keysAfter(mark int, streams [][]history.Stored) int {
	return history.Query(r.history, func(s *history.State) int {
		found := map[int]bool{}
		for _, stored := range slices.Concat(streams...) {
			if int(stored.ID) > mark {
				found[s.Record(stored.ID).Caller] = true
			}
		}
		return len(found)
	})
}

// catchUp follows a service from a point at which it may have a backlog.
type catchUp struct {
	*run
	// mark is the latest message of the backlog, and handled how many up to it are in the output.
	mark, handled int
	// progressed is when handled last grew. Since steady it has not paused.
	progressed, steady time.Time
	// err is the latest result.
	err error
}

func (r *run) newCatchUp() *catchUp { return &catchUp{run: r, mark: r.history.Len()} }

// done succeeds when the output has a message of each key that is newer than the backlog.
func (c *catchUp) done(ctx context.Context) error {
	const maxPause = 3 * time.Second
	streams, _, err := c.read(ctx)
	if err != nil {
		// A read that the end of the wait interrupts must not hide what the one before has found.
		if ctx.Err() == nil || c.err == nil {
			c.err = err
		}
		return c.err
	}
	handled := map[history.ID]bool{}
	for _, s := range slices.Concat(streams...) {
		if int(s.ID) <= c.mark {
			handled[s.ID] = true
		}
	}
	if now := time.Now(); len(handled) > c.handled {
		if now.Sub(c.progressed) > maxPause {
			c.steady = now
		}
		c.handled, c.progressed = len(handled), now
	}
	switch n, rejection := c.keysAfter(c.mark, streams), c.feed.rejection(); {
	case n == keys:
		c.err = nil
	case rejection != nil:
		c.err = fmt.Errorf("the input is not accepted: %w", rejection)
	default:
		c.err = fmt.Errorf("%d of %d keys have no new message in the output", keys-n, keys)
	}
	return c.err
}

// working reports whether the service has been working off its backlog for a while, which is more than a last flush.
func (c *catchUp) working() bool { return c.progressed.Sub(c.steady) > 5*time.Second }
