package testenv

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
)

// stopGrace is how long a node may take to end after TERM. RocketMQ's take 14 s, nearly
// all of it spent in the quiet periods of one Netty event loop after the other.
const stopGrace = 20 * time.Second

// stop asks all nodes at once to end, as a machine does that shuts down: of peers asked
// one after the other, the last would be left without the majority that it needs for it.
func (b *Broker) stop(ctx context.Context) error {
	for _, last := range []bool{false, true} {
		var stopping errgroup.Group
		for _, n := range b.nodes {
			if b.plan.node(n.Name()).StopsLast == last {
				stopping.Go(func() error { return b.stopNode(ctx, n) })
			}
		}
		if err := stopping.Wait(); err != nil {
			return err
		}
	}
	return nil
}

func (b *Broker) stopNode(ctx context.Context, n runtime.Node) error {
	b.state.markDown(n.Name())
	grace, cancel := context.WithTimeout(ctx, b.env.scaled(stopGrace))
	defer cancel()
	if err := n.Stop(grace); err != nil {
		return err
	}
	b.env.timeline.Add("broker", "%s is stopped", n.Name())
	if grace.Err() != nil {
		b.env.say("broker", "%s did not end within %v after SIGTERM and was killed", n.Name(), b.env.scaled(stopGrace))
	}
	return nil
}
