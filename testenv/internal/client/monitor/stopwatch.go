package monitor

import (
	"context"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

const (
	// PromptResponse is the response time up to which a broker does not hold a client up.
	PromptResponse = 100 * time.Millisecond
	// maxSlowdown limits how much slower than real time a stopwatch runs.
	maxSlowdown = 3
	pingEvery   = 2 * time.Second
)

// Stopwatch measures how long a client has had for a recovery. A recovery takes many round trips, so it
// runs slower while the broker itself is slow, as on an overloaded machine.
type Stopwatch struct {
	ping func(context.Context)
	// counted is the time measured up to the latest ping.
	counted time.Duration
	latest  time.Time
}

// NewStopwatch starts a stopwatch. ping returns when the broker has responded. Nil measures real time.
func NewStopwatch(ping func(context.Context)) *Stopwatch {
	return &Stopwatch{ping: ping, latest: time.Now()}
}

// Elapsed returns the time so far. It may ping the broker.
func (s *Stopwatch) Elapsed(ctx context.Context) time.Duration {
	if s.ping != nil && poll.Since(s.latest) >= pingEvery {
		ctx, cancel := context.WithTimeout(ctx, maxSlowdown*PromptResponse)
		defer cancel()
		sent := time.Now()
		s.ping(ctx)
		slowdown := min(max(1, float64(poll.Since(sent))/float64(PromptResponse)), maxSlowdown)
		s.counted += time.Duration(float64(poll.Since(s.latest)) / slowdown)
		s.latest = time.Now()
	}
	return s.counted + poll.Since(s.latest)
}
