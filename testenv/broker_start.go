package testenv

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/auto"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/hosted"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
)

const (
	// placeLimit is ample for a download of all jars and the build of an image.
	placeLimit = 20 * time.Minute
	// readyLimit ends a start that hangs; a start that fails ends at once. On a machine that is
	// short of processors a Pulsar takes more than a minute.
	readyLimit = 3 * time.Minute
)

// create starts a new cluster, unless faultgate has an idle one. It reports false if that is unusable, or if another test
// released a suitable one first.
func (b *Broker) create(rt runtime.Runtime, among scheduler.Turnstile) bool {
	e, p := b.env, b.plan
	e.t.Helper()
	borrowed := b.borrow(rt)
	if borrowed != nil && borrowed.Running() {
		return b.takeOver(rt, borrowed)
	}
	b.begin(borrowed)
	wait := evidence.Begun(b.name+" "+p.release()+" starts", 0)
	e.sayWait(wait, "broker", "%s %s, runtime %s", b.name, p.release(), rt.Name())
	b.state.join(e)
	prepared := e.timePhase(preparing)
	err := b.place(e.ctx, rt)
	prepared()
	e.requireStart(p, err)
	e.requireStart(p, b.attach())
	var leave func()
	var idle *hosted.Cluster
	b.grant.WhileNeeded(e.ctx, func(ctx context.Context) {
		idle = b.untilHostHasOne(ctx, func(ctx context.Context) { leave, err = b.awaitTurn(ctx, among) })
	})
	if b.grant.Cluster() != nil || idle != nil {
		if err == nil {
			leave()
		}
		b.discard()
		return idle != nil && b.takeOver(rt, idle)
	}
	e.requireStart(p, err)
	began, started := time.Now(), e.timePhase(starting)
	err = b.part(slices.DeleteFunc(nodeNames(p), b.state.isDown)...).start(e.ctx)
	if err == nil && p.warm != nil {
		_, err = poll.Until(e.ctx, poll.Options{Budget: e.scaled(readyLimit)}, p.warm)
	}
	started()
	leave()
	if err != nil {
		e.requireStart(p, b.explain(err))
	}
	took := time.Since(began)
	e.sayWait(wait.After(took), "broker", "%s %s is ready after %v", b.name, p.release(), took.Round(time.Millisecond))
	return true
}

// begin gives the lease a cluster that is not placed yet. borrowed may be nil.
func (b *Broker) begin(borrowed *hosted.Cluster) {
	b.cluster, b.nodes, b.links = newCluster(b.plan), nil, nil
	b.borrowed, b.fixedPorts = borrowed, b.env.fixedPorts
}

// start starts the nodes, side by side where none needs another one to be there, and waits
// until the broker is ready.
func (b *Broker) start(ctx context.Context) error {
	var starting errgroup.Group
	for _, n := range b.nodes {
		if needed := b.neededBy(n.Name()); needed != nil {
			if err := starting.Wait(); err != nil {
				return err
			}
			if _, err := poll.Until(ctx, poll.Options{Budget: b.env.scaled(readyLimit)}, poll.Probe(needed)); err != nil {
				return fmt.Errorf("wait until %s can start: %w", n.Name(), err)
			}
		}
		starting.Go(func() error {
			b.state.markStarting(n.Name())
			b.state.markUp(n.Name())
			if err := b.launch(ctx, n); err != nil {
				return err
			}
			b.env.timeline.Add("broker", "%s is started", n.Name()+b.suffix)
			return nil
		})
	}
	if err := starting.Wait(); err != nil {
		return err
	}
	if err := b.awaitReady(ctx); err != nil {
		return fmt.Errorf("wait until it is ready: %w", err)
	}
	b.state.markReady()
	return nil
}

// awaitReady waits until the broker is ready. A node that gave up its start because others were slow is
// started again, and the wait begins anew.
func (b *Broker) awaitReady(ctx context.Context) error {
	var gaveUp runtime.Node
	_, err := poll.Until(ctx, poll.Options{Budget: b.env.scaled(readyLimit)}, func(probe context.Context) error {
		for _, n := range b.nodes {
			if b.state.takeRestart(n.Name()) {
				gaveUp = n
				return nil
			}
		}
		return b.ready(probe)
	})
	if err != nil || gaveUp == nil {
		return err
	}
	b.env.say("broker", "%s gave up its start, others being slow to answer, and is started again", gaveUp.Name())
	if err := b.launch(ctx, gaveUp); err != nil {
		return err
	}
	return b.awaitReady(ctx)
}

func (b *Broker) launch(ctx context.Context, n runtime.Node) error {
	b.state.launching.Add(1)
	defer b.state.launching.Add(-1)
	return n.Start(ctx)
}

// neededBy is what has to be there when a node starts; nil is nothing.
func (b *Broker) neededBy(node string) Probe {
	if b.plan.before == nil {
		return nil
	}
	return b.plan.before(node)
}

var chosen = struct {
	sync.Mutex
	results map[auto.Choice]func() (runtime.Runtime, error)
}{results: map[auto.Choice]func() (runtime.Runtime, error){}}

func choiceOf(s settings.Settings) auto.Choice {
	return auto.Choice{Runtime: s.Runtime, Cache: s.Cache, BaseImage: s.BaseImage}
}

// runtimeOf returns the process's one runtime for these settings, chosen at the first call.
func runtimeOf(ctx context.Context, s settings.Settings) (runtime.Runtime, error) {
	key := choiceOf(s)
	chosen.Lock()
	result, ok := chosen.results[key]
	if !ok {
		result = sync.OnceValues(func() (runtime.Runtime, error) { return auto.New(ctx, key) })
		chosen.results[key] = result
	}
	chosen.Unlock()
	return result()
}
