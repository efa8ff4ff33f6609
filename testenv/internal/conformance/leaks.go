package conformance

import (
	"context"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/traffic"
)

// restartRepeatedly replaces producer and consumer several times, so that leaked connections add up.
// Connections that stay open without adding up belong to a pool of the process, or to an earlier test.
func (r *run) restartRepeatedly() {
	const restarts = 4
	stayed, uncommitted := 0, 0
	for i := range restarts {
		if r.stopProducer(); !r.leaveAfterRecords() {
			uncommitted++
		}
		if stayed == i && !r.allow(2*time.Second, r.groupIsEmpty) {
			stayed++
		}
		if i == 0 {
			r.allow(2*time.Second, r.fewerConnections(1))
			_, open := r.driver.Links().ConnectionCounts()
			r.leakingAt = open + restarts - 1 // one may have been closing
		}
		r.startProducer()
		r.rejoin()
		r.resume()
	}
	// One request may get lost. Static members stay on purpose, so this is a warning also for a strict client.
	r.env.Named("consumer/leaves", "consumer/closes").Advisory().Check("a closed consumer leaves its group", func(context.Context) error {
		if stayed == restarts {
			return testenv.WithSymptom(testenv.Violation, fmt.Errorf("it was still a member after each of %d stops, so its successor has to wait until it expires", restarts))
		}
		return nil
	})
	// A periodic commit may cover one stop by chance. At-least-once delivery does not need a final one.
	r.env.Named("consumer/commits-at-close", "consumer/closes").Advisory().Check("a closed consumer has committed what it has handled", func(context.Context) error {
		if uncommitted >= restarts-1 {
			return testenv.WithSymptom(testenv.Duplicates, fmt.Errorf("its last records were not committed after %d of %d stops, so its successor handles them again", uncommitted, restarts))
		}
		return nil
	})
}

func (r *run) groupIsEmpty(ctx context.Context) (int, error) {
	c, ok := r.driver.(Coordinator)
	if !ok || !r.hasConsumer() {
		return 0, nil
	}
	n, err := c.Members(ctx)
	if err == nil && n > 0 {
		err = fmt.Errorf("the group has %d members", n)
	}
	return n, err
}

func (r *run) fewerConnections(limit int) goal {
	return func(context.Context) (int, error) {
		if _, open := r.driver.Links().ConnectionCounts(); open >= limit {
			return open, testenv.WithSymptom(testenv.Violation, fmt.Errorf("%d connections are open, and their number grew with the restarts", open))
		}
		return 0, nil
	}
}

// pileUpRounds is more rounds than a client needs to open what it opens on demand.
const pileUpRounds = 8

// resources counts the client's goroutines by entry function, and its connections until it closes them.
func (r *run) resources() map[string]int {
	counts := r.owner.census(sharedProfile())
	links := r.driver.Links()
	_, open := links.ConnectionCounts()
	held := hooks.HeldSockets(links)
	if held > open {
		runtime.GC() // it closes the sockets that the client has dropped, which would count only by chance
		held = hooks.HeldSockets(links)
	}
	counts["connections"] = max(open, held)
	return counts
}

// withoutPileUp repeats steps n times, and more often while a resource has grown by one a round. It finds
// the leaks that Close would clean up. It counts rounds, not time, so load does not change its verdict.
func withoutPileUp(n int, steps ...step) step {
	return func(r *run) {
		r.Do(steps...)
		base, rounds := r.resources(), 0
		grown := func(context.Context) (int, error) {
			var found []string
			now, total := r.resources(), 0
			for _, name := range slices.Sorted(maps.Keys(now)) {
				if now[name] >= base[name]+rounds {
					found, total = append(found, fmt.Sprintf("%s (%d, then %d)", name, base[name], now[name])), total+now[name]
				}
			}
			return total, testenv.WithSymptom(testenv.Violation, offence(fmt.Sprintf("grown over %d outages", rounds), found))
		}
		// A pool that grew once stops growing, so the second half starts from a new base.
		for half := range 2 {
			if half > 0 {
				base, rounds = r.resources(), 0
			}
			for rounds < pileUpRounds/2 {
				r.Do(steps...)
				if rounds++; rounds >= n-1 && r.allow(2*time.Second, grown) {
					return
				}
			}
		}
		r.await(r.expect("resources/bounded", "producer", "consumer"), "no connections or goroutines pile up", lingerLimit, grown)
	}
}

// attempt assigns the calling goroutine to a new instance, for one call of Produce or Consume. A call that
// fails may leak too.
func (r *run) attempt() {
	r.owner.newInstance(r.env.Context())()
}

// warmUp replaces the producer, so that its successor starts no goroutines for the whole process.
func (r *run) warmUp() {
	r.stopProducer()
	r.firstUse = labels.Load()
	r.Do((*run).startProducer, (*run).resume)
}

// release closes what outlives producers and consumers.
func (r *run) release() {
	if r.client.Release == nil || r.unclosed {
		return
	}
	done := make(chan struct{})
	r.env.Go(func(context.Context) {
		defer close(done)
		r.noteFatal(traffic.Call("the function given to CloseAtEnd", func() error { r.client.Release(); return nil }), true)
	})
	r.unclosed = !r.await(r.expect("client/closes"), "the client closes", lingerLimit, closed(done, "it is still closing"))
}

func (r *run) verifyReleased() {
	if r.release(); r.unclosed || r.client.LeaksOnlyOnRestarts && r.leakingAt == 0 {
		return
	}
	limit := lingerLimit
	if r.leakingAt > 0 && !r.await(r.expect("connections/released"), "the closed clients leave no connections open", producerPatience, r.fewerConnections(r.leakingAt)) {
		limit = time.Second // the goroutines have had the same time
	}
	known := usage{firstUse: r.firstUse, lastUse: labels.Load()}
	clean := r.allow(settleTime, r.nothingRunsAfter(0))
	if !clean && r.firstUse == 0 && r.leakingAt == 0 {
		known.ends = r.endedWithoutFault()
	}
	r.await(r.expect("goroutines/released", "producer", "consumer", "connections/released"), "the closed clients leave no goroutines running", limit, func(context.Context) (int, error) {
		if clean {
			return 0, nil
		}
		leaked := known.leaked(r.running())
		return len(leaked), testenv.WithSymptom(testenv.Violation, offence("goroutines", leaked))
	})
}

// settleTime is enough for most goroutines to end after their client is closed.
const settleTime = 3 * time.Second

// running returns the client's goroutines, except those that are known to end with a timer.
func (r *run) running() []stack {
	return slices.DeleteFunc(r.owner.stacks(sharedProfile()), func(s stack) bool {
		return r.leakingAt == 0 && r.client.Lingers != "" && strings.HasSuffix(s.function, r.client.Lingers)
	})
}

// nothingRunsAfter returns the goal that the instances after a label have no goroutines.
func (r *run) nothingRunsAfter(label int64) goal {
	return goalOf(func(context.Context) error {
		return offence("running", slices.Collect(maps.Keys(originsAfter(r.running(), label))))
	})
}

// endedWithoutFault runs and closes a further producer and consumer, and returns the origins of the goroutines that
// start and end with them. Those cannot belong to the whole process.
func (r *run) endedWithoutFault() map[string]bool {
	r.env.Note("goroutines are left, so a client that meets no fault is run for comparison")
	before := labels.Load()
	r.Do(Idle, (*run).startProducer, (*run).rejoin)
	if r.allow(patience, r.producer.acknowledges(1)); len(r.members) > 0 {
		r.allow(patience, r.consumes())
	}
	ended := originsAfter(r.running(), before)
	r.Do((*run).stopProducer, (*run).leaveAll, (*run).release)
	r.allow(settleTime, r.nothingRunsAfter(before))
	left := originsAfter(r.running(), before)
	maps.DeleteFunc(ended, func(origin string, _ bool) bool {
		return left[origin] || r.client.LeaksByChance != nil && r.client.LeaksByChance.MatchString(origin)
	})
	return ended
}
