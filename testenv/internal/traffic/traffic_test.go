package traffic

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

// fakeEnv runs goroutines that end with the test.
type fakeEnv struct {
	t   *testing.T
	ctx context.Context
}

func newFakeEnv(t *testing.T) fakeEnv { return fakeEnv{t, t.Context()} }

func (e fakeEnv) Note(format string, args ...any) { e.t.Logf(format, args...) }

func (e fakeEnv) Context() context.Context { return e.ctx }

func (e fakeEnv) Go(f func(ctx context.Context)) {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		f(e.ctx)
	}()
	e.t.Cleanup(func() { <-ended })
}

// topic stores what is sent, unless it is down.
type topic struct {
	lock   sync.Mutex
	stored []string
	down   error
}

func (p *topic) send(_ context.Context, values ...string) error {
	p.lock.Lock()
	defer p.lock.Unlock()
	if p.down != nil {
		return p.down
	}
	p.stored = append(p.stored, values...)
	return nil
}

func (p *topic) setDown(err error) {
	p.lock.Lock()
	defer p.lock.Unlock()
	p.down = err
}

func TestStreamReportsFailuresAndGaps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p topic
		env := newFakeEnv(t)
		s := Start(env, "orders", p.send)
		goesOn := s.GoesOn()
		require.ErrorContains(t, goesOn(t.Context()), "0 of 5 further calls for orders were acknowledged")
		time.Sleep(time.Second)
		require.NoError(t, goesOn(t.Context()))
		require.NoError(t, s.Uninterrupted(time.Second)(t.Context()))

		p.setDown(errors.New("no leader"))
		time.Sleep(3 * time.Second)
		require.ErrorContains(t, s.GoesOn()(t.Context()), "no leader")
		require.ErrorContains(t, s.Uninterrupted(time.Minute)(t.Context()), "calls for orders failed: no leader")
		require.GreaterOrEqual(t, s.LongestGap(), 3*time.Second-pause)

		p.setDown(nil)
		time.Sleep(time.Second)
		s.Judge(env)
		require.Less(t, s.LongestGap(), time.Second)
		require.NoError(t, s.Stop(t.Context()))
		time.Sleep(time.Minute)
		require.Less(t, s.LongestGap(), time.Second, "a stream that has stopped has no gap")
		require.NoError(t, s.Check(append(p.stored, "witness"), ledger.Limits{}))
	})
}

// consumes has a consumer handle what is stored, so many messages a second.
func (p *topic) consumes(env fakeEnv, r *Receiver, pace int) {
	env.Go(func(ctx context.Context) {
		for at := 0; ctx.Err() == nil; sleep(ctx, time.Second/time.Duration(pace)) {
			if value := p.at(at); value != "" {
				r.Handle(value)
				at++
			}
		}
	})
}

func (p *topic) at(offset int) string {
	p.lock.Lock()
	defer p.lock.Unlock()
	if offset < len(p.stored) {
		return p.stored[offset]
	}
	return ""
}

// A consumer that commits each message on its own may handle ten in a second, and those of the control
// are among them.
func TestSlowConsumerIsNotFarBehind(t *testing.T) {
	for _, pace := range []int{5, 30, 1000} {
		synctest.Test(t, func(t *testing.T) {
			var p topic
			env := newFakeEnv(t)
			s := Start(env, "orders", p.send)
			control := s.StartControl(env, p.send)
			time.Sleep(100 * time.Millisecond) // messages wait for the consumer already
			r := s.Receiver()
			s.WaitFor(r)
			time.Sleep(5 * time.Second) // it joins
			p.consumes(env, r, pace)
			for range 3 {
				time.Sleep(15 * time.Second)
				goesOn, budget := r.GoesOn(), r.Budget(env, 5*time.Second)
				if pace >= 30 {
					require.LessOrEqual(t, budget, 7*time.Second)
				}
				time.Sleep(budget)
				require.NoError(t, goesOn(t.Context()), "%d a second", pace)
			}
			require.Positive(t, control.Totals().Acknowledged)
			require.LessOrEqual(t, control.Totals().Sent, s.Totals().Sent)
			require.NoError(t, s.Stop(t.Context()))
			time.Sleep(r.Budget(env, time.Second))
			require.NoError(t, r.HasAll(ledger.Limits{})(t.Context()))
		})
	}
}

// A fault may come as soon as the consumer reads. It is no slower for having had no time to show its pace.
func TestFastConsumerIsNotGivenTimeForAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p topic
		env := newFakeEnv(t)
		s := Start(env, "orders", p.send)
		r := s.Receiver()
		s.WaitFor(r)
		time.Sleep(time.Second) // it joins
		within, cut := context.WithCancel(t.Context())
		p.consumes(fakeEnv{t, within}, r, 1000)
		reads := r.Reads()
		for reads(t.Context()) != nil {
			time.Sleep(time.Millisecond)
		}
		cut()
		time.Sleep(45 * time.Second)
		require.Less(t, r.Budget(env, 30*time.Second), 33*time.Second)
		require.NoError(t, s.Stop(t.Context()))
	})
}

func TestConsumerHasToBeginWithTheFirstMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sent := 0
		s := Start(newFakeEnv(t), "orders", func(context.Context, ...string) error {
			if sent++; sent == 1 {
				return errors.New("no leader yet")
			}
			return nil
		})
		time.Sleep(time.Second)
		r := s.Receiver()
		reads := r.Reads()
		require.ErrorContains(t, reads(t.Context()), "no message of orders has come")
		r.Handle("12")
		time.Sleep(time.Minute)
		require.ErrorContains(t, reads(t.Context()), "message 6 of orders has not come, and message 12 has: a new consumer has to begin with the first message")
		r.Handle("6") // another queue of the topic
		require.NoError(t, reads(t.Context()))
		require.NoError(t, s.Stop(t.Context()))
	})
}

func TestConsumerIsGivenTimeForWhatElseComes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p topic
		env := newFakeEnv(t)
		s := Start(env, "orders", p.send)
		r := s.Receiver()
		s.WaitFor(r)
		p.consumes(env, r, 10)
		time.Sleep(10 * time.Second)
		require.LessOrEqual(t, r.Budget(env, 0), 2*time.Second)
		r.AlsoGets(300)
		r = r.Receiver(s)
		require.GreaterOrEqual(t, r.Budget(env, 0), 30*time.Second)
		for range 300 {
			r.Handle("large")
		}
		require.NoError(t, s.Stop(t.Context()))
	})
}

// A producer may wait a second for more messages before it sends one.
func TestSlowProducerGoesOnAfterItsFirstCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p topic
		env := newFakeEnv(t)
		s := Start(env, "orders", func(ctx context.Context, values ...string) error {
			for _, v := range values {
				time.Sleep(time.Second)
				if err := p.send(ctx, v); err != nil {
					return err
				}
			}
			return nil
		})
		require.Zero(t, s.CallTime())
		time.Sleep(20 * time.Second)
		require.Equal(t, time.Second, s.CallTime())
		s.Judge(env)
		for range 3 {
			goesOn := s.GoesOn()
			require.ErrorContains(t, goesOn(t.Context()), "0 of 1 further calls for orders were acknowledged")
			require.ErrorContains(t, goesOn(t.Context()), "without a fault a call takes 1s")
			time.Sleep(2100 * time.Millisecond) // the call on its way does not count
			require.NoError(t, goesOn(t.Context()))
		}
		require.NoError(t, s.Uninterrupted(100*time.Millisecond)(t.Context()))
		require.NoError(t, s.Stop(t.Context()))
	})
}

// A client sends slowly while it connects, and not for ever.
func TestSlowFirstCallMakesNoSlowClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p topic
		connected := false
		s := Start(newFakeEnv(t), "orders", func(ctx context.Context, values ...string) error {
			if !connected {
				time.Sleep(10 * time.Second)
			}
			connected = true
			time.Sleep(time.Millisecond)
			return p.send(ctx, values...)
		})
		time.Sleep(11 * time.Second)
		require.Zero(t, s.CallTime())
		require.ErrorContains(t, s.GoesOn()(t.Context()), "0 of 5")
		require.NoError(t, s.Stop(t.Context()))
		require.Greater(t, s.Totals().Sent, 200)
	})
}

func TestCallOnItsWayMayBeAcknowledgedDuringAFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		outcomes := make(chan error)
		s := Start(newFakeEnv(t), "orders", func(context.Context, ...string) error { return <-outcomes })
		synctest.Wait() // for the call
		nothing := s.AcknowledgesNothing()
		outcomes <- nil
		synctest.Wait()
		require.NoError(t, nothing(t.Context()))
		time.Sleep(pause)
		outcomes <- nil
		synctest.Wait()
		require.ErrorContains(t, nothing(t.Context()), "calls for orders that were acknowledged: 1")
		s.end()
		close(outcomes)
		require.NoError(t, s.Stop(t.Context()))
	})
}

func TestControlSendsWhileTheClientsCallLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p topic
		env := newFakeEnv(t)
		s := Start(env, "orders", func(context.Context, ...string) error { <-t.Context().Done(); return nil })
		control := s.StartControl(env, p.send)
		time.Sleep(10 * time.Second)
		require.InDelta(t, 20, control.Totals().Acknowledged, 2)
		require.NoError(t, control.Stop(t.Context()))
		require.NoError(t, control.Check(append(p.stored, "1", "witness"), ledger.Limits{}))
	})
}

func TestStreamWaitsForTheOutcomeOfItsLastCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		let := make(chan struct{})
		s := Start(newFakeEnv(t), "orders", func(context.Context, ...string) error { <-let; return nil })
		synctest.Wait() // for the call
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.ErrorContains(t, s.Stop(ctx), "the last call for orders has no outcome")
		close(let)
		require.NoError(t, s.Stop(t.Context()))
		require.Equal(t, ledger.Totals{Sent: batch}, s.Totals(), "the topic may have been read back before this acknowledgement")

		s = Start(newFakeEnv(t), "orders", func(context.Context, ...string) error { time.Sleep(time.Second); return nil })
		synctest.Wait()
		require.NoError(t, s.Stop(t.Context()))
		require.Equal(t, ledger.Totals{Sent: batch, Acknowledged: batch}, s.Totals())
	})
}

func TestStreamFindsLostRepeatedAndLateMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p topic
		s := Start(newFakeEnv(t), "orders", p.send)
		time.Sleep(time.Second)
		require.NoError(t, s.Stop(t.Context()))
		lost := slices.Delete(slices.Clone(p.stored), 3, 4)
		broke := new(ledger.Error)
		require.ErrorAs(t, s.Check(lost, ledger.Limits{}), &broke)
		require.Equal(t, []ledger.Message{{Key: "orders", Number: 4}}, broke.Lost)
		require.ErrorAs(t, s.Check(append(slices.Clone(p.stored), "2"), ledger.Limits{}), &broke)
		require.Len(t, broke.Repeated, 1)
		late := slices.Clone(p.stored)
		late[0], late[1] = late[1], late[0]
		require.ErrorAs(t, s.Check(late, ledger.Limits{}), &broke)
		require.Len(t, broke.Late, 1)
	})
}

func TestReceiverHasToReachThePresent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p topic
		s := Start(newFakeEnv(t), "orders", p.send)
		r := s.Receiver()
		require.ErrorContains(t, r.Reads()(t.Context()), "no message of orders has come")
		time.Sleep(time.Second)
		goesOn := r.GoesOn()
		deliver := func() {
			p.lock.Lock()
			defer p.lock.Unlock()
			for _, value := range p.stored {
				r.Handle(value)
			}
		}
		deliver()
		require.Error(t, goesOn(t.Context()), "these messages had been sent before")
		r.Ended("Consume", errors.New("rebalance"))
		require.ErrorContains(t, goesOn(t.Context()), "Consume returned: rebalance; a service would have to call it again; message ")
		time.Sleep(time.Second)
		deliver()
		require.NoError(t, goesOn(t.Context()))
		require.Positive(t, r.Repeated())

		time.Sleep(time.Second)
		require.NoError(t, s.Stop(t.Context()))
		require.ErrorContains(t, r.HasAll(ledger.Limits{Repeats: ledger.Anywhere})(t.Context()), "have not come, from message")
		deliver()
		require.NoError(t, r.HasAll(ledger.Limits{Repeats: ledger.Anywhere})(t.Context()))
		require.Error(t, r.HasAll(ledger.Limits{})(t.Context()), "messages came again")
	})
}

func TestGapIsLostAndTheRestIsStillToCome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := Start(newFakeEnv(t), "orders", new(topic).send)
		time.Sleep(time.Second)
		require.NoError(t, s.Stop(t.Context()))
		r := s.Receiver()
		all := r.HasAll(ledger.Limits{AnyOrder: true})
		r.Handle("1")
		time.Sleep(2 * time.Second)
		require.ErrorContains(t, all(t.Context()), "have not come, from message 2 of orders on; the latest came 2s ago")
		r.Handle("3")
		require.ErrorContains(t, r.HasAll(ledger.Limits{})(t.Context()), "messages acknowledged but lost: 1 ")
		require.ErrorContains(t, all(t.Context()), "have not come", "without an order, a gap is not yet loss")
		r.Handle(strconv.Itoa(s.Totals().Sent))
		require.ErrorContains(t, all(t.Context()), "messages acknowledged but lost: ")
	})
}

// Several waits count from the same healing.
func TestLaterBudgetHasWhatAnEarlierOneHadMore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := newFakeEnv(t)
		s := Start(env, "orders", func(context.Context, ...string) error {
			time.Sleep(2 * time.Second)
			return nil
		})
		r := s.Receiver()
		time.Sleep(20 * time.Second)
		require.Equal(t, 34*time.Second, s.Budget(env, 30*time.Second))
		require.Equal(t, 49*time.Second, r.Budget(env, 45*time.Second))
		require.NoError(t, s.Stop(t.Context()))
	})
}

func TestConsumerThatHasReturnedIsWaitedForNoLonger(t *testing.T) {
	r := Start(newFakeEnv(t), "orders", new(topic).send).Receiver()
	late := errors.New("nothing is committed")
	commits := r.Unless(func(context.Context) error { return late })
	require.Equal(t, late, commits(t.Context()))
	r.Ended("Consume", errors.New("bad order"))
	err := commits(t.Context())
	require.ErrorContains(t, err, "Consume returned: bad order; a service would have to call it again; nothing is committed")
	require.Equal(t, testenv.Permanent(errors.Unwrap(err)), err, "no further probe is needed")
	require.NoError(t, r.Unless(func(context.Context) error { return nil })(t.Context()))
}
