package servicetest

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// pollInterval is the pause between two reads of the output. It is long because a read may start a process.
const pollInterval = 250 * time.Millisecond

func nothing(context.Context) error { return nil }

func (r *run) scaled(d time.Duration) time.Duration { return time.Duration(float64(d) * r.scale) }

func (r *run) pause(d time.Duration) { poll.Sleep(r.env.Context(), d) }

// awaitOptional waits for something that is not required of the service, and returns the last error on a timeout.
func (r *run) awaitOptional(limit time.Duration, probe testenv.Probe) error {
	_, err := poll.Until(r.env.Context(), poll.Options{Budget: limit, Every: pollInterval}, probe)
	return err
}

// require retries a step of the harness. If the step keeps failing, the test ends with an error of the harness.
func (r *run) require(claim string, step testenv.Probe) {
	r.t.Helper()
	if err := r.awaitOptional(r.scaled(check.ReferenceWorks.Limit), step); err != nil {
		r.must(fmt.Errorf("%s: %w", claim, err))
	}
}

// await waits for a check within its limit. It pauses after each failed probe, because the Env's waits would read the
// output too often.
func (r *run) await(c check.Check, probe testenv.Probe) bool {
	r.t.Helper()
	return r.report.Within(c, c.Limit, nil, func(ctx context.Context) error {
		err := probe(ctx)
		if err != nil {
			poll.Sleep(ctx, pollInterval)
		}
		return err
	})
}

// snapshot is one read of the output.
type snapshot struct {
	streams [][]history.Stored
	// deadLetters has the messages that are only in the dead-letter topic, each once and in order.
	deadLetters []history.Stored
	// anonymous counts the records without an ID. example holds the first bytes of the latest one.
	anonymous int
	example   string
}

// all returns the output's streams and the dead letters, which do not count as lost.
func (s snapshot) all() [][]history.Stored { return append(slices.Clip(s.streams), s.deadLetters) }

// read returns the output. It leaves out IDs that were never sent, because those are other numbers that look like IDs.
func (r *run) read(ctx context.Context) (snapshot, error) {
	r.reading.Lock()
	defer r.reading.Unlock()
	dead, err := r.deadLetters(ctx)
	if err != nil {
		return snapshot{}, evidence.OfHarness(fmt.Errorf("read the dead-letter topic: %w", err))
	}
	seen, err := r.output(ctx)
	if err != nil {
		return snapshot{}, evidence.OfHarness(fmt.Errorf("read the output: %w", err))
	}
	out := snapshot{anonymous: seen.anonymous, example: r.secrets.HideInExcerpt(seen.example)}
	sent := r.history.Len()
	add := func(stream *[]history.Stored, n int) {
		if n >= 1 && n <= sent {
			*stream = append(*stream, history.Stored{Offset: int64(len(*stream)), ID: history.ID(n)})
			r.signs.written[history.ID(n)] = true
		}
	}
	for _, s := range seen.list {
		for len(out.streams) <= s.stream {
			out.streams = append(out.streams, nil)
		}
		add(&out.streams[s.stream], s.n)
	}
	for _, n := range slices.Sorted(maps.Keys(dead.copies)) {
		if seen.copies[n] == 0 {
			add(&out.deadLetters, n)
		}
	}
	return out, nil
}

func (r *run) mustRead() (output snapshot) {
	r.t.Helper()
	r.require("the output is read", func(ctx context.Context) (err error) {
		output, err = r.read(ctx)
		return err
	})
	return output
}

// gaps checks the output for lost messages, among those accepted up to the event asOf.
func (r *run) gaps(output snapshot, asOf int) check.Result {
	return check.Peek(r.history, asOf, output.all()).Evaluate(check.OutputNoLoss)
}

func (r *run) missing(output snapshot, asOf int) []history.ID {
	return seq.Map(r.gaps(output, asOf).Violations, func(v check.Violation) history.ID { return v.ID })
}

func (r *run) hasAll(asOf int) testenv.Probe {
	return func(ctx context.Context) error {
		output, err := r.read(ctx)
		if err != nil {
			return err
		}
		return r.report.Describe(r.gaps(output, asOf))
	}
}

// awaitOutput returns the output once it has every message that was accepted up to the event asOf. It gives up, and
// returns the output as it is, if no missing message has arrived for the claim's time limit.
func (r *run) awaitOutput(asOf int) snapshot {
	r.t.Helper()
	for fewest, progressed := math.MaxInt, time.Now(); ; r.pause(pollInterval) {
		output := r.mustRead()
		n := len(r.missing(output, asOf))
		if n < fewest {
			fewest, progressed = n, time.Now()
		}
		if n == 0 || r.env.Context().Err() != nil || poll.Since(progressed) > r.scaled(r.limit) {
			return output
		}
	}
}

// keysAfter returns how many senders have a message in streams whose ID is greater than mark.
func (r *run) keysAfter(mark int, streams [][]history.Stored) int {
	return r.history.Query(func(s *history.State) int {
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
	// mark is the ID of the backlog's last message. handled counts the output's copies of the messages up to mark, and
	// is -1 before the first read.
	mark, handled int
	// began is when the catch-up started, and progressed is when handled last grew.
	began, progressed time.Time
	err               error
}

func (r *run) newCatchUp() *catchUp {
	return &catchUp{run: r, mark: r.history.Len(), handled: -1, began: time.Now(), progressed: time.Now()}
}

// done succeeds when the output has a message of each key that is newer than the backlog.
func (c *catchUp) done(ctx context.Context) error {
	output, err := c.read(ctx)
	if err != nil {
		// If the end of the wait has interrupted this read, keep the previous error, which says more.
		if ctx.Err() == nil || c.err == nil {
			c.err = err
		}
		return c.err
	}
	handled := seq.Count(slices.Concat(output.all()...), func(s history.Stored) bool { return int(s.ID) <= c.mark })
	if handled > c.handled && c.handled >= 0 {
		c.progressed = time.Now()
	}
	c.handled = max(c.handled, handled)
	switch n, rejection := c.keysAfter(c.mark, output.streams), c.feed.rejection(); {
	case n == c.callers():
		c.err = nil
	case rejection != nil:
		c.err = fmt.Errorf("the input is not accepted: %w", rejection)
	default:
		c.err = fmt.Errorf("%d of %d keys have no new message in the output", c.callers()-n, c.callers())
	}
	return c.err
}

// working reports whether the service is working off its backlog, however slowly. Output in the first seconds does
// not count, because it may be the last flush of a service that then stalls.
func (c *catchUp) working() bool { return c.progressed.Sub(c.began) > 5*time.Second }
