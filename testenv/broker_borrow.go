package testenv

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/hosted"
)

// askHostEvery is how often a test that waits for its turn to start a cluster asks for an idle one.
const askHostEvery = 250 * time.Millisecond

// borrow returns a cluster of the faultgate that runs this test, or nil if the cluster has to be this process's own.
// Secrets stay in the process that made them.
func (b *Broker) borrow(rt runtime.Runtime) *hosted.Cluster {
	e := b.env
	if b.plan.secured || !e.c.Shares && !e.c.Concurrent {
		return nil
	}
	choice := choiceOf(e.settings)
	choice.Runtime = rt.Name()
	return hosted.Borrow(e.ctx, choice, b.plan.key(), b.plan.nodes)
}

// untilHostHasOne calls wait with a context that ends when the host has a running cluster like the lease's, and returns that.
func (b *Broker) untilHostHasOne(ctx context.Context, wait func(context.Context)) (idle *hosted.Cluster) {
	ctx, cancel := context.WithCancel(ctx)
	var asking sync.WaitGroup
	if b.borrowed != nil {
		asking.Go(func() {
			defer cancel()
			for ticks := time.Tick(askHostEvery); idle == nil; {
				select {
				case <-ticks:
					idle = b.borrowed.BorrowIdle(b.env.ctx)
				case <-ctx.Done():
					return
				}
			}
		})
	}
	wait(ctx)
	cancel()
	asking.Wait()
	return idle
}

// takeOver attaches a borrowed cluster that another test has started, and reports whether it is usable.
func (b *Broker) takeOver(rt runtime.Runtime, idle *hosted.Cluster) bool {
	b.env.t.Helper()
	b.begin(idle)
	if b.grant.Cluster() != nil { // this process has released one too
		b.discard()
		return false
	}
	if err := b.place(b.env.ctx, rt); err != nil {
		b.env.say("broker", "an idle cluster cannot be used and is replaced: %v", err)
		b.discard()
		return false
	}
	return b.reuse(b.cluster)
}

// advertisedPort returns the number that the link in front of a client port needs, or zero for any.
func (c *cluster) advertisedPort(node, port string) int {
	if c.borrowed == nil {
		return c.fixedPorts[node+"/"+port]
	}
	return c.borrowed.Advertised(node, port)
}

// enterHost tells the host of a borrowed cluster that a test uses it.
func (c *cluster) enterHost(ctx context.Context) error {
	if c.borrowed == nil {
		return nil
	}
	return c.borrowed.Enter(ctx)
}

// leaveHost tells the host whether another process may use the cluster after this test. The host cannot follow a link that has moved.
func (b *Broker) leaveHost(reusable bool) {
	b.env.t.Helper()
	if b.borrowed == nil {
		return
	}
	for name, l := range b.advertised {
		node, port, _ := strings.Cut(name, "/")
		reusable = reusable && l.Address() == fmt.Sprint("127.0.0.1:", b.advertisedPort(node, port))
	}
	b.env.bounded("leave "+b.name, cleanupLimit, func(ctx context.Context) error { return b.borrowed.Leave(ctx, reusable) })
}
