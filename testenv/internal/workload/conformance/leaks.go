package conformance

import (
	"context"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/platform"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/clientcall"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/workload"
)

type leaks struct {
	// unclosed says that a producer or consumer did not close, which explains any leak.
	unclosed bool
	// sending says that a producer was left open because a call of it did not return.
	sending bool
	// firstUse is the number of the last producer or consumer created before warmUp, or zero.
	firstUse int64
	// restarts counts how often restartRepeatedly has replaced the clients.
	restarts int
}

// restartRepeatedly replaces producer and consumer several times, so that leaked connections add up.
// Connections that stay open without adding up belong to a pool of the process, or to an earlier test.
func restartRepeatedly(r *Run) {
	const restarts = 4
	// stayed counts the stops after which the member was still in its group. The count ends once a member has left.
	stayed, uncommitted := 0, 0
	for i := range restarts {
		stopProducer(r)
		if !leaveAfterRecords(r) {
			uncommitted++
		}
		if stayed == i && !r.Allow(2*time.Second, r.groupIsEmpty) {
			stayed++
		}
		if i == 0 {
			r.Allow(2*time.Second, Until(func() bool { return r.connectionsLeft().Held[history.Connections] == 0 }))
			r.sampler.AddCensus(r.connectionsLeft())
		}
		r.leaks.restarts++
		r.Do(StartProducer, Rejoin, Resume)
	}
	r.Verify(check.ConsumerLeaves, func(context.Context) error {
		if stayed == restarts {
			return fmt.Errorf("it was still a member after each of %d stops, so its successor has to wait until it expires", restarts)
		}
		return nil
	})
	r.Verify(check.ConsumerCommitsAtClose, func(context.Context) error {
		if uncommitted >= restarts-1 { // a periodic commit may cover one stop by chance
			return fmt.Errorf("its last records were not committed after %d of %d stops, so its successor handles them again",
				uncommitted, restarts)
		}
		return nil
	})
}

func (r *Run) groupIsEmpty(ctx context.Context) (int, error) {
	if !r.group.Exists() {
		return 0, nil
	}
	members, err := r.driver.Members(ctx)
	n := len(members)
	if err == nil && n > 0 {
		err = fmt.Errorf("the group has %d members", n)
	}
	return n, err
}

// connectionsLeft counts the connections of closed clients.
func (r *Run) connectionsLeft() history.Census {
	_, open := r.instruments.ConnectionCounts()
	return history.Census{IsClosed: true, Rounds: r.leaks.restarts, Held: history.Counts{history.Connections: open}}
}

// resources counts the client's goroutines by entry function, and its connections until it closes them.
func (r *Run) resources() history.Counts {
	counts := r.shared.Owner.Census(r.instruments.Profile())
	_, open := r.instruments.ConnectionCounts()
	held := r.instruments.HeldSockets()
	if held > open {
		// The garbage collector closes the sockets that the client has dropped. Without a collection here, chance would
		// decide whether they count.
		runtime.GC()
		held = r.instruments.HeldSockets()
	}
	counts[history.Connections] = max(open, held)
	return counts
}

// withoutPileUp repeats steps n times, and more often while a goroutine or connection count grows in every round. It
// finds the leaks that Close would clean up. It counts rounds, not time, so load does not change its verdict.
func withoutPileUp(n int, steps ...Step) Step {
	return func(r *Run) {
		if !platform.Linux {
			const why = "only Linux can count the sockets that stay open after their connection has ended"
			hooks.Of(r.env).Judge.LeftOut(check.ResourcesBounded.ID, why)
		}
		r.Do(steps...)
		outages := 1
		census := func() history.Census { return history.Census{Rounds: outages, Held: r.resources()} }
		// A pool that grew once stops growing, so the second half starts from a new base.
		for range 2 {
			base := census()
			r.sampler.AddCensus(base)
			for rounds := 1; rounds <= check.LeakRounds; rounds++ {
				r.Do(steps...)
				outages++
				nothingGrows := Until(func() bool { return len(check.Grown(base.Held, r.resources(), rounds)) == 0 })
				if rounds >= n-1 && r.Allow(2*time.Second, nothingGrows) {
					return
				}
			}
		}
		r.awaitCensus(check.ResourcesBounded, census)
	}
}

// warmUp replaces the producer, so that the library's process-wide goroutines are not attributed to the new one.
func warmUp(r *Run) {
	stopProducer(r)
	r.leaks.firstUse = monitor.LatestInstance()
	r.Do(StartProducer, Resume)
}

// release closes the resources that outlive producers and consumers.
func release(r *Run) {
	if r.client.Release == nil || r.leaks.unclosed {
		return
	}
	done := make(chan struct{})
	r.env.Go(func(context.Context) {
		defer close(done)
		r.shared.NoteFatal(clientcall.Call("the function given to CloseAtEnd", func() error { r.client.Release(); return nil }), true)
	})
	closes := check.ClientCloses
	if r.leaks.sending { // The client waits for that producer, so its whole limit would only repeat the producer's stall.
		closes.Needs = []string{"producer"}
	}
	r.leaks.unclosed = !r.Await(closes, workload.Closed(done, "it is still closing"))
}

func verifyReleased(r *Run) {
	release(r)
	restarted := r.leaks.restarts > 0
	if r.leaks.unclosed || r.client.LeaksOnlyOnRestarts && !restarted {
		return
	}
	released := check.GoroutinesReleased
	if restarted && !r.awaitCensus(check.ConnectionsReleased, r.connectionsLeft) {
		released.Limit = time.Second // the goroutines have had the same time
	}
	lastUse := monitor.LatestInstance()
	clean := r.Allow(settleTime, r.nothingRunsAfter(0))
	var ended map[string]bool
	if !clean && r.leaks.firstUse == 0 && !restarted {
		ended = r.endedWithoutFault()
	}
	r.awaitCensus(released, func() history.Census {
		if clean {
			return history.Census{IsClosed: true}
		}
		return r.goroutinesLeft(lastUse, ended)
	})
}

// goroutinesLeft lists the goroutines of the closed clients up to the instance lastUse. ended is the result of endedWithoutFault.
func (r *Run) goroutinesLeft(lastUse int64, ended map[string]bool) history.Census {
	census := history.Census{IsClosed: true}
	for _, s := range r.running() {
		if s.Instance <= lastUse {
			census.Left = append(census.Left, history.Leftover{
				Function: s.Function, Origin: s.Origin, Client: s.Instance, Count: s.Count,
				FollowsFirstUse: r.leaks.firstUse > 0 && s.Instance > r.leaks.firstUse, EndsElsewhere: ended[s.Origin],
			})
		}
	}
	return census
}

// settleTime is enough for most goroutines to end after their client is closed.
const settleTime = 3 * time.Second

// running returns the client's goroutines, except those that are known to end with a timer.
func (r *Run) running() []monitor.Stack {
	return slices.DeleteFunc(r.shared.Owner.Stacks(r.instruments.Profile()), func(s monitor.Stack) bool {
		return r.leaks.restarts == 0 && r.client.Lingers != "" && strings.HasSuffix(s.Function, r.client.Lingers)
	})
}

// nothingRunsAfter returns the goal that the producers and consumers numbered above label have no goroutines.
func (r *Run) nothingRunsAfter(label int64) Goal {
	return Until(func() bool { return len(monitor.OriginsAfter(r.running(), label)) == 0 })
}

// endedWithoutFault runs and closes a further producer and consumer, and returns the origins of the goroutines that
// start and end with them. Those cannot belong to the whole process.
func (r *Run) endedWithoutFault() map[string]bool {
	r.env.Note("goroutines are left, so a client that meets no fault is run for comparison")
	before := monitor.LatestInstance()
	r.Do(Idle, StartProducer, Rejoin)
	r.Allow(check.UsualLimit, r.producer.Acknowledges(1))
	if r.hasMembers() {
		r.Allow(check.UsualLimit, r.group.Consumes())
	}
	ended := monitor.OriginsAfter(r.running(), before)
	r.Do(stopProducer, LeaveAll, release)
	r.Allow(settleTime, r.nothingRunsAfter(before))
	left := monitor.OriginsAfter(r.running(), before)
	maps.DeleteFunc(ended, func(origin string, _ bool) bool {
		return left[origin] || r.client.LeaksByChance != nil && r.client.LeaksByChance.MatchString(origin)
	})
	return ended
}
