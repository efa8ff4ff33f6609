package rocketmqpop

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// From 5.5.1 on, the retry of a FIFO pop waits for the broker's lock. The pops of an unordered group compete for a lock
// too, and must not become slow: while there are messages, no pop may take as long as its poll, and no message may go
// to two consumers.
func TestCompetingPopsOfUnorderedGroupDoNotWait(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/10827", testenv.NoClient, failFast)

	// Setup: an unordered group has a backlog of 200 messages.
	f := newFixture(t, env, fixtureSpec{normal: true})
	p := newPopper(t, f, f.broker.Endpoint())
	const messages = 200
	var numbersSent []int
	for n := range messages {
		numbersSent = append(numbersSent, n)
	}
	f.sends(p, numbersSent...)

	// Fault: 16 consumers pop and acknowledge concurrently.
	var all share
	env.Inject(testenv.Fault{
		Name: "many consumers pop concurrently",
		Apply: func(ctx context.Context) error {
			var wait sync.WaitGroup
			for range rivals {
				wait.Go(func() { all.take(ctx, p, messages) })
			}
			wait.Wait()
			return all.errs
		},
		Bites: func(context.Context) error {
			if all.maxRunning < 2 {
				return errors.New("no two pops have overlapped")
			}
			return nil
		},
	})
	env.RecordCount("slowest_pop_ms", int(all.slowest.Milliseconds()))
	env.RecordCount("empty_answers", all.empty)

	// Expectation: each message was delivered once, and no pop has waited for its poll of 5 s.
	env.Recovers("each message was delivered once", 15*time.Second, testenv.NoRetry(func(context.Context) error {
		slices.Sort(all.got)
		return same(numbersSent, all.got)
	}))
	env.Within("no pop waited", time.Second, testenv.NoRetry(func(context.Context) error {
		if all.slowest >= sharePoll {
			return fmt.Errorf("one took %v", all.slowest)
		}
		return nil
	}))
	env.Within("nothing is left", 5*time.Second, testenv.NoRetry(p.findsNothing))
}

var failFast = testenv.Case{
	Name: "rocketmqpop/fail-fast",
	Claim: "competing pops of an unordered group share the messages without waiting, " +
		"and no message is delivered twice within its invisible time",
	Concurrent: true,
}

// share collects the messages that competing poppers got.
type share struct {
	mu                  sync.Mutex
	got                 []int
	running, maxRunning int
	empty               int
	slowest             time.Duration
	errs                error
}

const (
	rivals = 16
	// sharePoll is longer than any pop should take while there are messages.
	sharePoll = 5 * time.Second
	// shareBatch is the maximum number of messages of a pop.
	shareBatch = 4
)

// take pops four messages at a time, and acknowledges them, until all poppers together have as
// many as were sent.
func (s *share) take(ctx context.Context, p *popper, until int) {
	for {
		more, plenty := s.begins(until)
		if !more {
			return
		}
		began := time.Now()
		found, err := p.pop(ctx, popRequest{batch: shareBatch, wait: sharePoll})
		took := time.Since(began)
		if err == nil && len(found) > 0 {
			err = p.ack(ctx, found...)
		}
		s.mu.Lock()
		s.running--
		s.got = append(s.got, numbers(found)...)
		if len(found) == 0 {
			s.empty++
		}
		if len(found) > 0 || plenty {
			s.slowest = max(s.slowest, took)
		}
		s.errs = errors.Join(s.errs, err)
		s.mu.Unlock()
	}
}

// begins reports whether another pop is needed, and whether there is plenty: more messages than
// all pops in progress can get, so that none has a reason to wait.
func (s *share) begins(until int) (more, plenty bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	left := until - len(s.got)
	if left <= 0 || s.errs != nil {
		return false, false
	}
	s.running++
	s.maxRunning = max(s.maxRunning, s.running)
	return true, left > rivals*shareBatch
}
