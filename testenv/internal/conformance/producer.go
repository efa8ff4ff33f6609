package conformance

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/traffic"
)

const (
	callers = 16
	// usualCall is the most records in a call outside bursts.
	usualCall = 4
	// restartPause is how long a service waits before it calls Produce or Consume again.
	restartPause = time.Second
	// hungFor is how long a call must hang on a healthy broker for its failure to count as a timeout.
	hungFor = 20 * time.Second
)

// producer is one producer with its callers.
type producer struct {
	callers []*caller
	// drain ends the callers after their current calls, and cancel ends the contexts of those too.
	drain, cancel context.CancelFunc
	// Each channel is closed when that stage is reached. idle means that all callers have ended.
	created, idle, closed chan struct{}
	// close starts the client's stop function, once.
	close  func()
	latest atomic.Pointer[error]
}

// caller is a goroutine that makes one call after another.
type caller struct {
	id int
	// owed is how many further calls must be acknowledged, however far behind the consumer is.
	owed atomic.Int64
	// earlier is 1 until a call is acknowledged that may have begun before owed was set. That is progress too.
	earlier atomic.Int64
	// burst is the size of the next call, if it is not zero. It is reset when that call returns.
	burst atomic.Int64
	// returned counts its calls that have ended.
	returned atomic.Int64
}

// newProducer creates a producer in the background, retrying as a service does, and then runs work.
func (r *run) newProducer(work func(running, calls context.Context, p *producer, send Send)) *producer {
	calls, cancel := context.WithCancel(r.env.Context())
	running, drain := context.WithCancel(calls)
	p := &producer{drain: drain, cancel: cancel, created: make(chan struct{}), idle: make(chan struct{}), closed: make(chan struct{})}
	produce, attempt, closing, n := r.client.Produce, r.attempt, r.owner.newInstance(r.env.Context()), r.callers
	if produce == nil {
		produce, attempt, closing, n = r.referenceProducer, func() {}, func() {}, int(r.partitions.Load())
	} else if r.client.OneCaller {
		n = 1
	}
	for id := range n {
		if r.client.Produce == nil {
			id = reference
		}
		p.callers = append(p.callers, &caller{id: id})
	}
	stops := make(chan func(), 1)
	r.env.Go(func(context.Context) {
		defer close(p.idle)
		defer close(stops)
		for ; running.Err() == nil; sleep(running, restartPause) {
			attempt()
			send, stop, err := produce()
			if err == nil {
				stops <- stop
				close(p.created)
				work(running, calls, p, send)
				return
			}
			if p.latest.Store(&err); r.noteFatal(err, r.hasSent.Load()) {
				return
			}
			// A service would still be waiting, so another attempt would hide that.
			if overdue, ok := errors.AsType[*traffic.OverdueError](err); ok {
				select {
				case <-overdue.Done:
				case <-running.Done():
				}
			}
		}
	})
	p.close = sync.OnceFunc(func() {
		go func() {
			defer close(p.closed)
			closing()
			if !r.mayInterrupt() {
				<-p.idle
			}
			if stop := <-stops; stop != nil {
				r.noteFatal(traffic.Call("stop", func() error { stop(); return nil }), true)
			}
		}()
	})
	r.env.CloseAtEnd("the producer", func() { p.close(); <-p.closed })
	return p
}

// mayInterrupt reports whether a producer may be closed while calls are pending. Some libraries panic then.
func (r *run) mayInterrupt() bool { return r.client.Strict && !r.client.IgnoresContext }

func (r *run) referenceProducer() (Send, func(), error) {
	var turn atomic.Int64
	return func(ctx context.Context, values ...string) error {
		return r.driver.Append(ctx, int(turn.Add(1)%r.partitions.Load()), values)
	}, nil, nil
}

func (r *run) runCallers(running, calls context.Context, p *producer, send Send) {
	var all sync.WaitGroup
	for _, c := range p.callers {
		all.Go(func() {
			for r.awaitTurn(running, c) {
				if err := r.callNext(calls, c, send); err != nil {
					if p.latest.Store(&err); r.noteFatal(err, r.hasSent.Load()) {
						return
					}
					sleep(running, 250*time.Millisecond)
				}
			}
		})
	}
	all.Wait()
}

// awaitTurn paces a caller by the clock and by the consumer. It reports whether to make another call.
func (r *run) awaitTurn(ctx context.Context, c *caller) bool {
	due := time.Now().Add(rand.N(time.Second))
	for {
		sleep(ctx, rand.N(pollInterval))
		room := !r.hasConsumer() || int64(r.history.backlog()) < r.burstSize.Load()
		switch {
		case ctx.Err() != nil:
			return false
		case c.id >= r.callers-int(r.reserved.Load()):
		case c.owed.Load() > 0, c.burst.Load() > 0, room && !r.idling.Load() && (r.rushing.Load() || time.Now().After(due)):
			return true
		}
	}
}

func (r *run) callNext(ctx context.Context, c *caller, send Send) error {
	size, owed := c.burst.Load(), c.owed.Load()
	if size > 0 {
		defer c.burst.Store(0)
	} else {
		size = 1 + rand.N(min(usualCall, r.burstSize.Load()/callers))
	}
	if r.transactional {
		size = max(size, 3) // so that a transaction can be torn
	}
	if shared := r.round.Load(); shared != nil && shared.ctx.Err() == nil {
		ctx = shared.ctx
		defer shared.cancel()
	}
	if r.impatient.Load() && rand.N(2) == 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, rand.N(4*latency))
		defer cancel()
	}
	if limit := r.callLimit.Load(); limit > 0 {
		// The call is cancelled, since some clients treat a deadline as a timeout setting.
		var cancel context.CancelFunc
		ctx, cancel = context.WithCancel(ctx)
		defer cancel()
		defer time.AfterFunc(time.Duration(limit), cancel).Stop()
	}
	err := r.call(ctx, c.id, int(size), send)
	if c.returned.Add(1); err == nil {
		c.earlier.Store(0)
	}
	if err == nil && owed > 0 {
		c.owed.Add(-1)
	}
	return err
}

// call sends new records and records the outcome.
func (r *run) call(ctx context.Context, caller, size int, send Send) error {
	r.records.Add(int64(min(size, usualCall))) // a client may send each record separately
	values, began := r.history.issue(caller, size), time.Now()
	err := traffic.Call("Send", func() error { return send(ctx, r.history.texts(values)...) })
	if errors.Is(err, errAborted) {
		return r.call(ctx, caller, size, send)
	}
	if caller != reference {
		r.pulse.record(began, err)
		r.hasSent.CompareAndSwap(false, err == nil)
	}
	if err == nil {
		r.history.resolve(values, acknowledged)
		r.env.CountAcknowledged(size)
	} else if hung := min(time.Since(began), r.healthyFor()); hung > r.limit("producer/no-timeouts", hungFor) && ctx.Err() == nil && caller != reference {
		r.keep(&r.timedOut, fmt.Errorf("a call hung for %v after the fault had ended, then failed: %w", hung.Round(time.Second), err))
	}
	return err
}

// acknowledges returns the goal that each caller gets n calls acknowledged that begin from now on.
func (p *producer) acknowledges(n int64) goal {
	for _, c := range p.callers {
		c.earlier.Store(1)
		c.owed.Store(n)
	}
	return p.none("have no new acknowledgement", func(c *caller) int64 { return c.owed.Load() + c.earlier.Load() })
}

// stopsFailing returns the goal that one round of calls has no failure. A producer that has lost one
// partition still gets most calls acknowledged.
func (p *producer) stopsFailing() goal {
	before, round := p.latest.Load(), p.acknowledges(2)
	return func(ctx context.Context) (int, error) {
		left, err := round(ctx)
		if latest := p.latest.Load(); err == nil && latest != before {
			before, round = latest, p.acknowledges(2)
			return round(ctx)
		}
		return left, err
	}
}

// sendBurst divides records among the callers, and returns the goal that these calls have returned.
func (p *producer) sendBurst(records int64) goal {
	for _, c := range p.callers {
		c.burst.Store(max(1, records/int64(len(p.callers))))
	}
	return p.burstsReturn()
}

func (p *producer) burstsReturn() goal {
	return p.none("are still sending", func(c *caller) int64 { return c.burst.Load() })
}

// none returns the goal that a count is zero for all callers.
func (p *producer) none(state string, count func(*caller) int64) goal {
	return func(context.Context) (left int, err error) {
		behind := 0
		for _, c := range p.callers {
			if n := count(c); n > 0 {
				left, behind = left+int(n), behind+1
			}
		}
		if behind == 0 {
			return 0, nil
		}
		err = fmt.Errorf("%d of %d callers %s", behind, len(p.callers), state)
		if latest := p.latest.Load(); latest != nil {
			err = fmt.Errorf("%w; latest error: %.300s", err, (*latest).Error())
		}
		return left, err
	}
}
