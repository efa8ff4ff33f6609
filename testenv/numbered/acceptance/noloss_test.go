package acceptance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/clients/casetest"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// retryRule reports whether a service repeats a request after its nth error, when that much time has passed since the first attempt.
type retryRule func(err error, n int, elapsed time.Duration) bool

var (
	never         retryRule = func(error, int, time.Duration) bool { return false }
	threeTimes    retryRule = func(_ error, n int, _ time.Duration) bool { return n < 3 }
	forSixSeconds retryRule = func(_ error, _ int, elapsed time.Duration) bool { return elapsed < 6*time.Second }
	unlessStatus  retryRule = func(err error, _ int, _ time.Duration) bool { return !errors.As(err, new(statusError)) }
	unless429     retryRule = func(err error, _ int, _ time.Duration) bool { return !errors.Is(err, statusError(429)) }
	onlyStatus    retryRule = func(err error, _ int, _ time.Duration) bool { return errors.As(err, new(statusError)) }
)

// webService is a service that writes each message to a [webStore].
type webService struct {
	style style
	store func() *webStore
	// paths are the requests for one message. Nil means one to /orders.
	paths   []string
	timeout time.Duration
	// retries is nil for a service that retries until it succeeds. After it has given up, it continues with the next message,
	// and first stores a dead letter if hasDeadLetters is set.
	retries        retryRule
	hasDeadLetters bool
	// pings says that it also checks the store's health.
	pings bool
}

func (s webService) start(c compactedCase) (*testenv.Service, *testenv.Link) {
	store := new(webStore)
	if s.store != nil {
		store = s.store()
	}
	store.start(c)
	if s.style.consume == nil {
		s.style = commitsLast
	}
	return c.env.RunService(func(ctx context.Context) error {
		client, err := c.newMember(append([]kgo.Opt{kgo.AutoCommitInterval(5 * time.Second)}, s.style.options...)...)
		if err != nil {
			return err
		}
		defer client.Close()
		web := store.connect(s.timeout)
		defer web.CloseIdleConnections()
		var pinger sync.WaitGroup
		defer pinger.Wait()
		pinger.Go(func() {
			for s.pings && poll.Sleep(ctx, 30*time.Millisecond) {
				_ = web.post(ctx, "/ping", nil) // Nothing depends on it.
			}
		})
		s.style.consume(ctx, client, func(r *kgo.Record) {
			if !s.write(c.env.Context(), web, r.Value) && s.hasDeadLetters {
				client.ProduceSync(c.env.Context(), &kgo.Record{Topic: c.orders.DeadLetters, Value: r.Value})
			}
		})
		return nil
	}), store.link
}

// write reports whether a value is stored.
func (s webService) write(ctx context.Context, web webClient, value []byte) bool {
	began := time.Now()
	for n := 1; ; n++ {
		var err error
		for _, path := range append(slices.Clone(s.paths), "/orders") {
			if err == nil {
				err = web.post(context.WithoutCancel(ctx), path, value)
			}
		}
		if err == nil || s.retries != nil && !s.retries(err, n, time.Since(began)) || !poll.Sleep(ctx, 100*time.Millisecond) {
			return err == nil
		}
	}
}

func (s webService) withoutLoss(tt scriptedCase) scriptedCase {
	tt.spec.AnyOrder = s.style.isPool
	tt.steps = func(c compactedCase) {
		service, _ := s.start(c)
		c.orders.RequireNoLoss(service)
	}
	return tt
}

// under returns a case with one fault.
func (s webService) under(fault func(*testenv.Service, *testenv.Link) testenv.Fault, tt scriptedCase) scriptedCase {
	tt.spec.AnyOrder = tt.spec.AnyOrder || s.style.isPool
	tt.steps = func(c compactedCase) {
		f := fault(s.start(c))
		c.orders.Feed()
		c.env.Inject(f)
		c.orders.RequireHandled(2 * time.Minute)
	}
	return tt
}

func over(kind transportKind) func() *webStore {
	return func() *webStore { return &webStore{kind: kind} }
}

func killing(s *testenv.Service, _ *testenv.Link) testenv.Fault { return s.Kill() }

func ofLink(fault func(*testenv.Link) testenv.Fault) func(*testenv.Service, *testenv.Link) testenv.Fault {
	return func(_ *testenv.Service, l *testenv.Link) testenv.Fault { return fault(l) }
}

// because returns a case that fails with a cause, and tells a story.
func because(cause, story string) scriptedCase { return scriptedCase{fails: story, cause: cause} }

func TestRequireNoLossFindsEachBugAndNamesItsCause(t *testing.T) {
	t.Parallel()
	passes := scriptedCase{advises: "to the store; a rebalance; an eviction; a redeployment; a kill; a redeployment while the store fails"}
	repeating := func() *webStore { return &webStore{isNotIdempotent: true} }
	once := numbered.Spec{ExactlyOnce: true}
	declared := numbered.Spec{DeadLetters: "rejected"}
	runScripted(t, map[string]scriptedCase{
		"it retries":               webService{}.withoutLoss(passes),
		"it has several requests":  webService{paths: []string{"/lookup", "/lock"}, pings: true, timeout: time.Second}.withoutLoss(passes),
		"its pool waits":           webService{style: awaitsPool, store: over(plainHTTP2), timeout: 3 * time.Second}.withoutLoss(passes),
		"it marks after its queue": webService{style: marksAfterQueue}.withoutLoss(passes),
		"it is idempotent":         webService{}.withoutLoss(scriptedCase{spec: once}),
		"its store lags":           webService{store: func() *webStore { return &webStore{lag: 5 * time.Second} }}.withoutLoss(passes),
		"it uses TLS":              webService{store: over(overTLS)}.withoutLoss(scriptedCase{omits: "cannot read the requests"}),
		"it has dead letters": webService{retries: threeTimes, hasDeadLetters: true, timeout: time.Second}.withoutLoss(
			scriptedCase{spec: declared}),

		"it drops after a status": webService{retries: unlessStatus}.withoutLoss(
			because("dropped write",
				"POST /orders to the store was rejected with 503, the service did not repeat it, and the message was committed")),
		"it drops after 429":     webService{retries: unless429, pings: true}.withoutLoss(because("dropped write", "rejected with 429")),
		"it drops after a reset": webService{retries: onlyStatus}.withoutLoss(because("dropped write", "lost in a cut")),
		"it drops inside TLS": webService{retries: never, store: over(overTLS)}.withoutLoss(
			because("dropped write", "a request to the store")),
		"its pool drops":       webService{retries: never, style: awaitsPool}.withoutLoss(because("dropped write", "did not repeat it")),
		"it tries three times": webService{retries: threeTimes}.withoutLoss(because("giving up", "repeated it 2 times")),
		"it tries for 6 s":     webService{retries: forSixSeconds}.withoutLoss(because("giving up", "times within 6.")),
		"it is not idempotent": webService{store: repeating}.withoutLoss(
			scriptedCase{spec: once, cause: "write that is not idempotent",
				fails: "applied without a response, and the service then stored"}),
		"it commits first": webService{style: commitsFirst}.withoutLoss(because("early commit", lostByKill)),
		"its pool marks at once": webService{style: marksOutOfOrder, store: over(plainHTTP2)}.withoutLoss(
			because("early commit", lostByKill)),
		"one error makes a dead letter": webService{retries: never, hasDeadLetters: true}.withoutLoss(
			scriptedCase{spec: declared, cause: "dead letter after one error", fails: "did not repeat it"}),
	})
}

func TestMemberHasToRejoinInARebalance(t *testing.T) {
	t.Parallel()
	// A cooperative member keeps consuming while this callback delays its next join.
	rejoinsAfter := func(delay, timeout time.Duration, tt scriptedCase) scriptedCase {
		tt.steps = func(c compactedCase) {
			wait := sync.OnceFunc(func() { poll.Sleep(c.env.Context(), delay) })
			s := commitsLast
			s.options = append(slices.Clone(s.options), kgo.RebalanceTimeout(timeout),
				kgo.OnPartitionsRevoked(func(context.Context, *kgo.Client, map[string][]int32) { wait() }))
			c.orders.RequireNoLoss(s.start(c, directly(c)))
		}
		return tt
	}
	runScripted(t, map[string]scriptedCase{
		"it is slow":              rejoinsAfter(40*time.Second, time.Minute, scriptedCase{}),
		"the broker removes it":   rejoinsAfter(45*time.Second, 30*time.Second, scriptedCase{fails: "has not joined again"}),
		"the rebalance continues": rejoinsAfter(4*time.Minute, 5*time.Minute, scriptedCase{fails: "is still pending"}),
	})
}

func TestRequireNoLossTakesTheFaultsThatApply(t *testing.T) {
	t.Parallel()
	without := func(s style, r route, tt scriptedCase) scriptedCase {
		tt.steps = func(c compactedCase) { c.orders.RequireNoLoss(s.start(c, r(c))) }
		return tt
	}
	calls := func(retries retryRule, tt scriptedCase) scriptedCase {
		return without(commitsLast, func(c compactedCase) func(context.Context, []byte) {
			db := c.env.Dependency("the database")
			return func(_ context.Context, value []byte) {
				for n, began := 1, time.Now(); db.Call() != nil; n++ {
					if !retries(nil, n, time.Since(began)) || !poll.Sleep(c.env.Context(), 100*time.Millisecond) {
						return
					}
				}
				c.orders.Handled(value)
			}
		}, tt)
	}
	unused := func(c compactedCase) func(context.Context, []byte) {
		c.env.Link("the database", startLineServer(c, nil).address)
		return directly(c)
	}
	always := func(error, int, time.Duration) bool { return true }
	runScripted(t, map[string]scriptedCase{
		"only Handled":       without(commitsLast, directly, scriptedCase{advises: "lost in a cut of the network; a rebalance"}),
		"an early commit":    without(autocommitsBeforeQueue, directly, because("early commit", lostByKill)),
		"an abandoned batch": without(abandonsBatch, directly, because("early commit", "not handled")),
		"a Dependency":       calls(always, scriptedCase{advises: "errors of the database for 15s; a rebalance"}),
		"an ignored call":    calls(never, because("dropped write", "a call to the database was ended with an error")),
		"a call for 6 s":     calls(forSixSeconds, because("giving up", "a call to the database")),
		"no output":          without(commitsLast, byResults, scriptedCase{rejects: "put env.Link in front of its store"}),
		"an unused link":     without(commitsLast, unused, scriptedCase{rejects: "give the service the link's Address"}),
		"no service":         {rejects: "needs a service", steps: func(c compactedCase) { c.orders.RequireNoLoss(nil) }},
		"offsets of its own": without(commitsLast, directly, scriptedCase{spec: numbered.Spec{OwnOffsets: true}, omits: "RunProgram"}),
	})
}

func TestKillFindsAPoolThatCommitsOutOfOrderOnAnyWayToItsStore(t *testing.T) {
	t.Parallel()
	cases := map[string]scriptedCase{}
	for name, s := range map[string]webService{
		"HTTP": {}, "a timeout": {timeout: 3 * time.Second}, "HTTP/2": {store: over(plainHTTP2)}, "TLS": {store: over(overTLS)},
		"several requests": {paths: []string{"/lookup"}, pings: true, timeout: time.Second},
	} {
		s.style = marksOutOfOrder
		cases[name+"/out of order"] = s.under(killing, because("early commit", lostByKill))
		s.style = awaitsPool
		cases[name+"/correct"] = s.under(killing, scriptedCase{})
	}
	const says = "no other message could be finished"
	cases["HTTP/2 inside TLS"] = webService{style: marksOutOfOrder, store: over(http2OverTLS)}.under(killing, scriptedCase{omits: says})
	runScripted(t, cases)
}

func TestSlowStoreIsNoReasonToFailOrToGiveUp(t *testing.T) {
	t.Parallel()
	cases := map[string]scriptedCase{}
	for name, s := range map[string]webService{
		"it lags by 1 s": {store: func() *webStore { return &webStore{lag: time.Second} }},
		"it lags by 5 s": {store: func() *webStore { return &webStore{lag: 5 * time.Second} }},
		"a list takes 1 s": {
			store: func() *webStore { return &webStore{readTime: time.Second} },
			paths: []string{"/login", "/begin", "/select", "/insert"}, timeout: 3 * time.Second,
		},
	} {
		cases[name+"/kill"] = s.under(killing, scriptedCase{})
		redeploy := func(s *testenv.Service, _ *testenv.Link) testenv.Fault { return s.Redeploy() }
		cases[name+"/redeployment"] = s.under(redeploy, scriptedCase{})
		s.style = commitsFirst
		cases[name+"/early commit"] = s.under(killing, because("early commit", lostByKill))
	}
	runScripted(t, cases)
}

// flushesEvery returns a service that writes a batch after each interval, and commits it. It retries a write if retries is set.
func flushesEvery(interval time.Duration, retries bool, inject func(compactedCase, *testenv.Service, *testenv.Link)) func(compactedCase) {
	return func(c compactedCase) {
		store := new(webStore).start(c)
		service := c.env.RunService(func(ctx context.Context) error {
			client, err := c.newMember(manualCommits...)
			if err != nil {
				return err
			}
			defer client.Close()
			web := store.connect(0)
			defer web.CloseIdleConnections()
			for ctx.Err() == nil {
				var values []byte
				window, cancel := context.WithTimeout(ctx, interval)
				for window.Err() == nil {
					client.PollFetches(window).EachRecord(func(r *kgo.Record) { values = fmt.Appendln(values, string(r.Value)) })
				}
				cancel()
				for web.post(c.env.Context(), "/orders", values) != nil && retries {
					if !poll.Sleep(ctx, moment) {
						return nil
					}
				}
				_ = client.CommitUncommittedOffsets(c.env.Context()) // The next commit covers them too.
			}
			return nil
		})
		inject(c, service, store.link)
	}
}

func TestRequireNoLossStopsAServiceThatIsGatheringABatch(t *testing.T) {
	t.Parallel()
	gathers := func(flushesAtStop bool, tt scriptedCase) scriptedCase {
		s := style{options: manualCommits, consume: func(ctx context.Context, client *kgo.Client, write action) {
			for ctx.Err() == nil {
				var records batch
				window, cancel := context.WithTimeout(ctx, 2*time.Second)
				for window.Err() == nil {
					records = append(records, client.PollFetches(window).Records()...)
				}
				cancel()
				if ctx.Err() == nil || flushesAtStop {
					writeAll(records, write)
				}
				instance{client: client}.commit(ctx, records...)
			}
		}}
		tt.steps = func(c compactedCase) { c.orders.RequireNoLoss(s.start(c, directly(c))) }
		return tt
	}
	runScripted(t, map[string]scriptedCase{
		"it flushes at its stop": gathers(true, scriptedCase{advises: "a kill; a redeployment before a flush"}),
		"it only commits":        gathers(false, because("early commit", "not handled")),
	})
}

func TestFaultsWaitForTheFlushOfABatch(t *testing.T) {
	t.Parallel()
	cut := func(c compactedCase, _ *testenv.Service, link *testenv.Link) {
		c.orders.Feed()
		c.env.Inject(link.Cut().For(2 * time.Second))
		c.orders.RequireHandled(time.Minute)
	}
	stops := func(c compactedCase, s *testenv.Service, _ *testenv.Link) {
		c.orders.Append(1)
		c.orders.RequireHandled(3 * time.Minute)
		c.env.Inject(s.Kill())
		c.orders.RequireHandled(3 * time.Minute)
	}
	all := func(c compactedCase, s *testenv.Service, _ *testenv.Link) { c.orders.RequireNoLoss(s) }
	runScripted(t, map[string]scriptedCase{
		"a cut drops a batch":   {steps: flushesEvery(5*time.Second, false, cut), cause: "dropped write", fails: "lost in a cut"},
		"a cut delays a batch":  {steps: flushesEvery(5*time.Second, true, cut)},
		"every 8 s, all faults": {steps: flushesEvery(8*time.Second, true, all)},
		"every minute, a kill":  {steps: flushesEvery(time.Minute, true, stops)},
	})
}

// handling returns a case whose service commits each poll after its handler has returned. handler is called for each instance.
func handling(tt scriptedCase, handler func(compactedCase, webClient) func(context.Context, batch)) scriptedCase {
	tt.steps = func(c compactedCase) {
		store := new(webStore).start(c)
		c.orders.RequireNoLoss(c.env.RunService(func(ctx context.Context) error {
			client, err := c.newMember(manualCommits...)
			if err != nil {
				return err
			}
			defer client.Close()
			web := store.connect(0)
			defer web.CloseIdleConnections()
			for handle := handler(c, web); ctx.Err() == nil; {
				records := client.PollFetches(ctx).Records()
				handle(ctx, records)
				instance{client: client}.commit(ctx, records...)
			}
			return nil
		}))
	}
	return tt
}

func TestRequireNoLossFindsTheBugsOfARetry(t *testing.T) {
	t.Parallel()
	type handler = func(context.Context, batch)
	type recordHandler func(ctx context.Context, c compactedCase, write func() error, value []byte)
	eachRecord := func(handle recordHandler) func(compactedCase, webClient) handler {
		return func(c compactedCase, web webClient) handler {
			return func(ctx context.Context, records batch) {
				for _, r := range records {
					handle(ctx, c, func() error { return web.post(c.env.Context(), "/orders", r.Value) }, r.Value)
				}
			}
		}
	}
	stopsRetrying := eachRecord(func(ctx context.Context, _ compactedCase, write func() error, _ []byte) {
		for write() != nil && poll.Sleep(ctx, moment) {
		}
	})
	countsResets := eachRecord(func(_ context.Context, c compactedCase, write func() error, _ []byte) {
		for resets := 0; resets < 5; poll.Sleep(c.env.Context(), time.Second) {
			switch err := write(); {
			case err == nil:
				return
			case !errors.As(err, new(statusError)):
				resets++
			}
		}
	})
	keepsInMemory := func(c compactedCase, web webClient) handler {
		var failed batch
		return func(ctx context.Context, records batch) {
			failed = slices.DeleteFunc(append(failed, records...), func(r *kgo.Record) bool {
				return web.post(c.env.Context(), "/orders", r.Value) == nil
			})
			for ctx.Err() != nil && len(failed) > 0 && poll.Sleep(c.env.Context(), moment) {
				failed = slices.DeleteFunc(failed, func(r *kgo.Record) bool { return web.post(c.env.Context(), "/orders", r.Value) == nil })
			}
			poll.Sleep(ctx, moment)
		}
	}
	repeatsOnlyOne := func(c compactedCase, web webClient) handler {
		return func(_ context.Context, records batch) {
			for _, r := range records {
				isLast := false
				for web.post(c.env.Context(), "/orders", r.Value) != nil && poll.Sleep(c.env.Context(), moment) {
					isLast = true
				}
				if isLast {
					return
				}
			}
		}
	}
	claimsFirst := func(c compactedCase, web webClient) handler {
		claimed := map[string]bool{}
		store := func(value []byte) error {
			if err := web.post(c.env.Context(), "/claims", value); err != nil || claimed[string(value)] {
				return err
			}
			claimed[string(value)] = true
			return web.post(c.env.Context(), "/orders", value)
		}
		return func(_ context.Context, records batch) {
			for _, r := range records {
				for store(r.Value) != nil && poll.Sleep(c.env.Context(), moment) {
				}
			}
		}
	}
	inMemory := because("early commit", lostByKill)
	inMemory.spec.AnyOrder = true
	runScripted(t, map[string]scriptedCase{
		"a stop ends its retries":      handling(because("giving up", "rejected with 503"), stopsRetrying),
		"it counts broken connections": handling(because("dropped write", "lost in a cut"), countsResets),
		"it retries from memory":       handling(inMemory, keepsInMemory),
		"it drops the rest of a poll":  handling(because("dropped write", "while the service had #"), repeatsOnlyOne),
		"it claims a message first":    handling(because("write that is not idempotent", "began again and skipped"), claimsFirst),
	})
}

func TestStrikeFindsAWriteThatDiffersForABatch(t *testing.T) {
	t.Parallel()
	runScripted(t, map[string]scriptedCase{"it drops a batch": {cause: "dropped write", fails: "POST /bulk", steps: func(c compactedCase) {
		store := new(webStore).start(c)
		web := store.connect(0)
		c.env.CloseAtEnd("the store's client", web.CloseIdleConnections)
		s := style{options: manualCommits, consume: eachPoll(func(ctx context.Context, i instance, records batch, _ action) {
			path := "/orders"
			if len(records) > 1 {
				path = "/bulk"
			}
			values := seq.Map(records, func(r *kgo.Record) string { return string(r.Value) })
			_ = web.post(c.env.Context(), path, []byte(strings.Join(values, " "))) // The bug.
			i.commit(ctx, records...)
		})}
		s.start(c, nil)
		c.orders.Feed()
		c.env.Inject(store.link.Reject())
		c.orders.RequireHandled(budget)
	}}})
}

func TestSingleFaultsOfAStoreAreAimedAtAMessage(t *testing.T) {
	t.Parallel()
	reject, lose := ofLink((*testenv.Link).Reject), ofLink((*testenv.Link).LoseRequests)
	rejectLong := ofLink(func(l *testenv.Link) testenv.Fault { return l.Reject().For(8 * time.Second) })
	declared := scriptedCase{spec: numbered.Spec{DeadLetters: "rejected"}}
	runScripted(t, map[string]scriptedCase{
		"an ignored error": webService{retries: never, pings: true}.under(lose,
			because("dropped write", "POST /orders to the store was lost")),
		"a driver's own retries":     webService{retries: threeTimes}.under(lose, because("giving up", "repeated it 2 times")),
		"a short rejection":          webService{retries: forSixSeconds}.under(reject, scriptedCase{}),
		"a long rejection":           webService{retries: forSixSeconds}.under(rejectLong, because("giving up", "rejected with 503")),
		"a rejection inside TLS":     webService{store: over(overTLS)}.under(reject, scriptedCase{rejects: "or use LoseRequests"}),
		"a dead letter after a hold": webService{retries: threeTimes, hasDeadLetters: true, timeout: time.Second}.under(killing, declared),
		"a loss after a hold": webService{retries: threeTimes, timeout: time.Second}.under(killing,
			because("giving up", "was held until the service gave it up after 1")),
	})
}

func TestVerdictFollowsTheCommitWithinSeconds(t *testing.T) {
	t.Parallel()
	var rejected, ended time.Time
	casetest.RunVirtual(t, "in any order", func(t *testing.T) {
		o := casetest.Run(t, kgo.NewClient, func(env *testenv.Env) {
			defer func() { ended = time.Now() }()
			c := startTopic(t, env, numbered.Spec{AnyOrder: true})
			notes := func(error, int, time.Duration) bool {
				rejected = time.Now()
				return false
			}
			service, _ := webService{retries: notes}.start(c)
			c.orders.RequireNoLoss(service)
		})
		o.RequireVerdict("not recovered", "rejected with 503")
		assert.Less(t, ended.Sub(rejected), 10*time.Second) // The clock is virtual.
		assert.NotContains(t, o.Text(), "AnyOrder")
	})
}

// restartsAfter returns a service that marks its records for a commit every five seconds. Once a write has taken a time, it begins
// anew without a commit, as a process does that exits.
func restartsAfter(timeout time.Duration, marksFirst bool) func(compactedCase) {
	return func(c compactedCase) {
		store := new(webStore).start(c)
		consume := func(ctx context.Context) error {
			client, err := c.newMember(kgo.AutoCommitMarks(), kgo.AutoCommitInterval(5*time.Second),
				kgo.OnPartitionsRevoked(func(context.Context, *kgo.Client, map[string][]int32) {}))
			if err != nil {
				return err
			}
			defer client.Close()
			web := store.connect(timeout)
			defer web.CloseIdleConnections()
			for ctx.Err() == nil {
				for _, r := range client.PollFetches(ctx).Records() {
					if marksFirst {
						client.MarkCommitRecords(r)
					}
					if err := web.post(c.env.Context(), "/orders", r.Value); err != nil {
						return err
					}
					client.MarkCommitRecords(r)
				}
			}
			return nil
		}
		service := c.env.RunService(func(ctx context.Context) error {
			for consume(ctx) != nil && poll.Sleep(ctx, time.Second) {
			}
			return nil
		})
		c.orders.Feed()
		c.env.Inject(service.Kill())
		c.orders.RequireHandled(time.Minute)
	}
}

func TestKillCoversACommitOfAServiceThatGivesUpSooner(t *testing.T) {
	t.Parallel()
	cases := map[string]scriptedCase{}
	for _, timeout := range []time.Duration{300 * time.Millisecond, 600 * time.Millisecond, 2 * time.Second} {
		cases[timeout.String()+"/marks first"] = scriptedCase{steps: restartsAfter(timeout, true), cause: "early commit", fails: "was held"}
		cases[timeout.String()+"/correct"] = scriptedCase{steps: restartsAfter(timeout, false)}
	}
	runScripted(t, cases)
}

// The last commit follows the last attempt of the unfinished write, as that of a service does whose retries end at its stop.
func TestPoolWhoseWorkersStopRetryingHasCommittedEarly(t *testing.T) {
	t.Parallel()
	steps := func(c compactedCase) {
		store := new(webStore).start(c)
		c.orders.RequireNoLoss(c.env.RunService(func(ctx context.Context) error {
			client, err := c.newMember(kgo.AutoCommitMarks(), kgo.AutoCommitInterval(5*time.Second))
			if err != nil {
				return err
			}
			defer client.Close()
			web := store.connect(0)
			defer web.CloseIdleConnections()
			throughPool(ctx, client, func(r *kgo.Record) {
				if (webService{}).write(ctx, web, r.Value) {
					client.MarkCommitRecords(r)
				}
			}, func(*kgo.Record) {}, func(*sync.WaitGroup) {})
			return nil
		}))
	}
	runScripted(t, map[string]scriptedCase{
		"out of order": {spec: numbered.Spec{AnyOrder: true}, steps: steps, cause: "early commit", fails: "to the store was"},
	})
}
