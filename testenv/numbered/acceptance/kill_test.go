package acceptance

import (
	"context"
	"runtime/pprof"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// style is a way to consume.
type style struct {
	options []kgo.Opt
	// isPool says that it stores the records in any order.
	isPool  bool
	consume consumption
}

// consumption consumes until ctx ends. write returns once a record is stored.
type consumption = func(ctx context.Context, client *kgo.Client, write action)

type batch = []*kgo.Record

type action = func(*kgo.Record)

var manualCommits = []kgo.Opt{kgo.DisableAutoCommit()}

// eachPoll returns a consumer that passes the records of each poll to handle.
func eachPoll(handle func(context.Context, instance, []*kgo.Record, action)) consumption {
	return func(ctx context.Context, client *kgo.Client, write action) {
		for ctx.Err() == nil {
			handle(ctx, instance{client: client}, client.PollFetches(ctx).Records(), write)
		}
	}
}

func writeAll(records []*kgo.Record, write action) {
	for _, r := range records {
		write(r)
	}
}

// throughPool returns a consumer with four workers, each of which calls finish after its write.
func throughPool(ctx context.Context, client *kgo.Client, write, finish action, afterPoll func(*sync.WaitGroup)) {
	slots := make(chan struct{}, 4)
	var workers sync.WaitGroup
	defer workers.Wait()
	for ctx.Err() == nil {
		for _, r := range client.PollFetches(ctx).Records() {
			slots <- struct{}{}
			workers.Go(func() {
				write(r)
				finish(r)
				<-slots
			})
		}
		afterPoll(&workers)
	}
}

var (
	commitsLast = style{options: manualCommits, consume: eachPoll(func(ctx context.Context, i instance, rs batch, write action) {
		writeAll(rs, write)
		i.commit(ctx, rs...)
	})}
	commitsFirst = style{options: manualCommits, consume: eachPoll(func(ctx context.Context, i instance, rs batch, write action) {
		i.commit(ctx, rs...)
		writeAll(rs, write)
	})}
	abandonsBatch = style{options: manualCommits, consume: eachPoll(func(ctx context.Context, i instance, rs batch, write action) {
		i.commit(ctx, rs...)
		writeAll(rs, func(r *kgo.Record) {
			if ctx.Err() == nil {
				write(r)
			}
		})
	})}
	marksAfterQueue = style{options: []kgo.Opt{kgo.AutoCommitMarks()}, consume: func(ctx context.Context, c *kgo.Client, write action) {
		instance{client: c}.enqueue(ctx, false, func(r *kgo.Record) {
			write(r)
			c.MarkCommitRecords(r)
		})()
	}}
	autocommitsBeforeQueue = style{consume: func(ctx context.Context, c *kgo.Client, write action) {
		instance{client: c}.enqueue(ctx, false, write)()
	}}
	leavesWorker = style{options: manualCommits, consume: func(ctx context.Context, c *kgo.Client, write action) {
		instance{client: c}.enqueue(ctx, true, write)
	}}
	awaitsPool = style{isPool: true, consume: func(ctx context.Context, c *kgo.Client, write action) {
		throughPool(ctx, c, write, func(*kgo.Record) {}, (*sync.WaitGroup).Wait)
	}}
	marksOutOfOrder = style{isPool: true, options: []kgo.Opt{kgo.AutoCommitMarks()},
		consume: func(ctx context.Context, c *kgo.Client, write action) {
			throughPool(ctx, c, write, func(r *kgo.Record) { c.MarkCommitRecords(r) }, func(*sync.WaitGroup) {})
		}}
)

// route is a way in which the work of a service becomes known. It returns the service's function for a write.
type route func(compactedCase) (write func(context.Context, []byte))

func directly(c compactedCase) func(context.Context, []byte) {
	return func(_ context.Context, value []byte) { c.orders.Handled(value) }
}

func underOwnLabels(c compactedCase) func(context.Context, []byte) {
	return func(_ context.Context, value []byte) {
		pprof.Do(context.Background(), pprof.Labels("endpoint", "orders"), func(context.Context) { c.orders.Handled(value) })
	}
}

// byMock calls Handled on a goroutine of the case for each request, as an HTTP server does.
func byMock(c compactedCase) func(context.Context, []byte) {
	requests := make(chan func())
	c.env.Go(func(ctx context.Context) {
		for {
			select {
			case serve := <-requests:
				go serve()
			case <-ctx.Done():
				return
			}
		}
	})
	return func(_ context.Context, value []byte) {
		served := make(chan struct{})
		serve := func() {
			defer close(served)
			c.orders.Handled(value)
		}
		select {
		case requests <- serve:
			<-served
		case <-c.env.Context().Done():
		}
	}
}

// uniqueRows is a table without duplicates.
type uniqueRows struct {
	mu     sync.Mutex
	values []string
}

func (r *uniqueRows) insert(_ context.Context, value []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Contains(r.values, string(value)) {
		r.values = append(r.values, string(value))
	}
}

func (r *uniqueRows) read(context.Context) ([]string, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.values), nil
}

func byOwnReader(c compactedCase) func(context.Context, []byte) {
	table := new(uniqueRows)
	c.env.Go(func(ctx context.Context) {
		for reported := 0; poll.Sleep(ctx, 100*time.Millisecond); {
			values, _ := table.read(ctx)
			for _, value := range values[reported:] {
				c.orders.Handled([]byte(value))
			}
			reported = len(values)
		}
	})
	return table.insert
}

func byResults(c compactedCase) func(context.Context, []byte) {
	table := new(uniqueRows)
	c.orders.ReadResults(numbered.FromFunc(table.read))
	return table.insert
}

func behindDependency(next route) route {
	return func(c compactedCase) func(context.Context, []byte) {
		db := c.env.Dependency("the database")
		write := next(c)
		return func(ctx context.Context, value []byte) {
			_ = db.Call() // It is never down.
			write(ctx, value)
		}
	}
}

// besideHealthCheck adds a caller of the dependency that is not the handler.
func besideHealthCheck(next route, handlerCalls bool) route {
	return func(c compactedCase) func(context.Context, []byte) {
		db := c.env.Dependency("the database")
		c.env.Go(func(ctx context.Context) {
			for poll.Sleep(ctx, time.Millisecond*5) {
				_ = db.Call() // It is never down.
			}
		})
		write := next(c)
		return func(ctx context.Context, value []byte) {
			if handlerCalls {
				_ = db.Call() // It is never down.
			}
			write(ctx, value)
		}
	}
}

// routes has those with an output that can be held.
var routes = map[string]route{
	"directly":                  directly,
	"under its own labels":      underOwnLabels,
	"by a mock":                 byMock,
	"behind a dependency":       behindDependency(directly),
	"by the case's own reader":  behindDependency(byOwnReader),
	"by ReadResults":            behindDependency(byResults),
	"beside another dependency": besideHealthCheck(directly, false),
}

// start runs a service.
func (s style) start(c compactedCase, write func(context.Context, []byte)) *testenv.Service {
	return c.env.RunService(func(ctx context.Context) error {
		client, err := c.newMember(append([]kgo.Opt{kgo.AutoCommitInterval(5 * time.Second)}, s.options...)...)
		if err != nil {
			return err
		}
		defer client.Close()
		s.consume(ctx, client, func(r *kgo.Record) { write(ctx, r.Value) })
		return nil
	})
}

// under returns a case that stops a service once.
func (s style) under(stop func(*testenv.Service) testenv.Fault, r route, fails string) scriptedCase {
	return scriptedCase{spec: numbered.Spec{AnyOrder: s.isPool}, fails: fails, steps: func(c compactedCase) {
		service := s.start(c, r(c))
		c.orders.Feed()
		c.env.Inject(stop(service))
		c.orders.RequireHandled(15 * time.Second)
	}}
}

var kill, redeploy = (*testenv.Service).Kill, (*testenv.Service).Redeploy

const (
	lostByKill = "of them, and had not handled them when it was killed"
	lostByStop = "of them, and had not handled them when it had stopped"
)

func TestKillFindsAnEarlyCommitHoweverTheWorkIsReported(t *testing.T) {
	t.Parallel()
	cases := map[string]scriptedCase{}
	for name, r := range routes {
		cases["it commits last/"+name] = commitsLast.under(kill, r, "")
		cases["it commits first/"+name] = commitsFirst.under(kill, r, lostByKill)
		cases["it marks after its queue/"+name] = marksAfterQueue.under(kill, r, "")
		cases["it autocommits before its queue/"+name] = autocommitsBeforeQueue.under(kill, r, lostByKill)
		cases["it waits for its pool/"+name] = awaitsPool.under(kill, r, "")
		cases["its pool marks out of order/"+name] = marksOutOfOrder.under(kill, r, lostByKill)
	}
	checked := besideHealthCheck(byResults, true)
	cases["it commits last/beside a health check"] = commitsLast.under(kill, checked, "")
	cases["it commits first/beside a health check"] = commitsFirst.under(kill, checked, lostByKill)
	runScripted(t, cases)
}

func TestKillHoldsTheRequestThatStoresAMessage(t *testing.T) {
	t.Parallel()
	// The handler makes three requests for a message, and commits it after some of them.
	commitsAfter := func(requests int, r route, fails string) scriptedCase {
		return scriptedCase{fails: fails, steps: func(c compactedCase) {
			db := c.env.Dependency("the database")
			store := r(c)
			s := style{options: manualCommits, consume: eachPoll(func(ctx context.Context, i instance, records batch, _ action) {
				for _, record := range records {
					for n := 1; n <= 3; n++ {
						_ = db.Call() // It is never down.
						if n == 3 {
							store(ctx, record.Value)
						}
						if n == requests {
							i.commit(ctx, record)
						}
					}
				}
			})}
			service := s.start(c, nil)
			c.orders.Feed()
			c.env.Inject(service.Kill())
			c.orders.RequireHandled(15 * time.Second)
		}}
	}
	cases := map[string]scriptedCase{}
	for name, r := range map[string]route{"directly": directly, "by the case's own reader": byOwnReader, "by ReadResults": byResults} {
		cases["after its first request/"+name] = commitsAfter(1, r, lostByKill)
		cases["before its last request/"+name] = commitsAfter(2, r, lostByKill)
		cases["after its last request/"+name] = commitsAfter(3, r, "")
	}
	runScripted(t, cases)
}

func TestKillHoldsABatchBesideOtherTraffic(t *testing.T) {
	t.Parallel()
	batched := func(commitsFirst bool, fails string) scriptedCase {
		return scriptedCase{fails: fails, steps: func(c compactedCase) {
			db := c.env.Dependency("the database")
			c.env.Go(func(ctx context.Context) {
				for poll.Sleep(ctx, 70*time.Millisecond) {
					_ = db.Call() // It is never down.
				}
			})
			s := style{options: manualCommits, consume: eachPoll(func(ctx context.Context, i instance, records batch, write action) {
				if commitsFirst {
					i.commit(ctx, records...)
				}
				time.Sleep(time.Second)
				_ = db.Call() // It is never down.
				writeAll(records, write)
				i.commit(ctx, records...)
			})}
			service := s.start(c, byResults(c))
			c.orders.Feed()
			c.env.Inject(service.Kill())
			c.orders.RequireHandled(15 * time.Second)
		}}
	}
	runScripted(t, map[string]scriptedCase{"it commits first": batched(true, lostByKill), "it commits last": batched(false, "")})
}

func TestKillOutlastsTheIntervalOfRareCommits(t *testing.T) {
	t.Parallel()
	// Its first commit does not wait for the timer, as if it compared the time with that of a previous commit.
	alsoAtFirst := func(s style) style {
		consume := s.consume
		s.consume = func(ctx context.Context, client *kgo.Client, write action) {
			var once sync.Once
			consume(ctx, client, func(r *kgo.Record) {
				write(r)
				once.Do(func() { instance{client: client}.commit(ctx, r) })
			})
		}
		return s
	}
	every := func(d time.Duration, s style, fails string) scriptedCase {
		s.options = append(slices.Clone(s.options), kgo.AutoCommitInterval(d))
		return scriptedCase{fails: fails, steps: func(c compactedCase) {
			service := s.start(c, directly(c))
			c.orders.Feed()
			c.env.Inject(service.Kill())
			c.orders.RequireHandled(2 * time.Minute)
		}}
	}
	runScripted(t, map[string]scriptedCase{
		"early, every 8 s":   every(8*time.Second, autocommitsBeforeQueue, lostByKill),
		"early, every 30 s":  every(30*time.Second, autocommitsBeforeQueue, lostByKill),
		"correct, every 8 s": every(8*time.Second, marksAfterQueue, ""),

		"early, every minute":              every(time.Minute, autocommitsBeforeQueue, lostByKill),
		"correct, every minute":            every(time.Minute, marksAfterQueue, ""),
		"early, at first and every 30 s":   every(30*time.Second, alsoAtFirst(autocommitsBeforeQueue), lostByKill),
		"correct, at first and every 30 s": every(30*time.Second, alsoAtFirst(marksAfterQueue), ""),
	})
}

func TestRedeployJudgesAlikeHoweverTheWorkIsReported(t *testing.T) {
	t.Parallel()
	cases := map[string]scriptedCase{}
	for name, r := range routes {
		cases["it commits last/"+name] = commitsLast.under(redeploy, r, "")
		cases["it finishes what it has committed/"+name] = commitsFirst.under(redeploy, r, "")
		cases["it abandons what it has committed/"+name] = abandonsBatch.under(redeploy, r, "not handled")
		cases["it leaves its worker behind/"+name] = leavesWorker.under(redeploy, r, lostByStop)
	}
	runScripted(t, cases)
}

func TestStopThatCannotBeJudgedSaysWhatToChange(t *testing.T) {
	t.Parallel()
	rejected := func(tt scriptedCase, says string) scriptedCase {
		tt.rejects = says
		return tt
	}
	const noOutput, outside = "put env.Link in front of its store", "replace it with ReadResults"
	ownOffsets := commitsLast.under(kill, directly, "")
	ownOffsets.spec.OwnOffsets = true
	runScripted(t, map[string]scriptedCase{
		"a kill with results alone":           rejected(commitsLast.under(kill, byResults, ""), noOutput),
		"a redeployment with results alone":   rejected(commitsLast.under(redeploy, byResults, ""), noOutput),
		"the handler does not use the output": rejected(commitsLast.under(kill, besideHealthCheck(byResults, false), ""), noOutput),
		"a kill with a reader alone":          rejected(commitsLast.under(kill, byOwnReader, ""), outside),
		"a redeployment with a reader alone":  rejected(abandonsBatch.under(redeploy, byOwnReader, ""), outside),
		"a function has its own offsets":      rejected(ownOffsets, "run the service with RunProgram"),
	})
}

func TestStopOfOneServiceJudgesNoOther(t *testing.T) {
	t.Parallel()
	producerBeside := func(s style, r route, stop func(*testenv.Service) testenv.Fault) scriptedCase {
		return scriptedCase{spec: numbered.Spec{AnyOrder: true}, steps: func(c compactedCase) {
			s.start(c, r(c))
			producer := c.env.RunService(func(ctx context.Context) error {
				client := c.newProducer()
				for poll.Sleep(ctx, moment) {
					_ = c.orders.Send(func(value []byte) error { return client.ProduceSync(ctx, kgo.SliceRecord(value)).FirstErr() })
				}
				return nil
			})
			c.orders.Feed()
			c.env.Inject(stop(producer))
			c.orders.RequireHandled(budget)
		}}
	}
	secondOfTwo := func(first, second style, fails string) scriptedCase {
		return scriptedCase{spec: numbered.Spec{Partitions: 2}, fails: fails, steps: func(c compactedCase) {
			first.start(c, directly(c))
			service := second.start(c, directly(c))
			c.orders.Feed()
			time.Sleep(20 * time.Second) // Each has got its partition.
			c.env.Inject(service.Kill())
			c.orders.RequireHandled(budget)
		}}
	}
	runScripted(t, map[string]scriptedCase{
		"a producer is killed":             producerBeside(commitsFirst, directly, kill),
		"a producer is redeployed":         producerBeside(commitsFirst, byMock, redeploy),
		"the correct instance is killed":   secondOfTwo(commitsFirst, commitsLast, ""),
		"the incorrect instance is killed": secondOfTwo(commitsLast, commitsFirst, lostByKill),
	})
}

func TestKillTakesLessThanTenSeconds(t *testing.T) {
	t.Parallel()
	cases := map[string]scriptedCase{}
	for name, r := range routes {
		cases[name] = scriptedCase{steps: func(c compactedCase) {
			service := commitsLast.start(c, r(c))
			c.orders.Feed()
			c.env.Inject(service.Redeploy())
			c.orders.RequireHandled(budget)
			began := time.Now()
			c.env.Inject(service.Kill())
			assert.Less(c.t, time.Since(began), 10*time.Second) // The clock is virtual.
			c.orders.RequireHandled(budget)
		}}
	}
	runScripted(t, cases)
}
