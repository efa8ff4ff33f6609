package lease

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

const (
	// StopGrace is how long a node may take to exit after SIGTERM. RocketMQ's nodes take 14 s, mostly in the consecutive
	// quiet periods of their Netty event loops.
	StopGrace = 20 * time.Second
	// TestedStopGrace replaces StopGrace for a broker under test. Its kill fails the case, so a busy machine must not cause it.
	TestedStopGrace = 2 * StopGrace
	// StopLimit bounds the stop of a cluster whose nodes all have to be killed.
	StopLimit = time.Duration(broker.Layers) * (TestedStopGrace + 2*DumpLimit + loadSample)

	// loadSample is how long the CPU demand of a late node is measured.
	loadSample = time.Second
)

// ForcedStop is a graceful stop that has become a kill.
type ForcedStop struct {
	Node  string
	Grace time.Duration
	// Threads is the node's thread dump from just before the kill. ThreadsErr says why there is none.
	Threads    string
	ThreadsErr error
	// Obstacle says why even a correct node may not have exited, or is empty.
	Obstacle string
}

func (f ForcedStop) String() string {
	return fmt.Sprintf("%s did not exit within %v after SIGTERM, and was killed", f.Node, f.Grace)
}

// forcedStops holds those of a [Set]. Another test of a cohort may add to it.
type forcedStops struct {
	mu  sync.Mutex
	all []ForcedStop
}

func (f *forcedStops) add(stop ForcedStop) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.all = append(f.all, stop)
}

// ForcedStops returns the graceful stops of the holder's clusters that have become kills, in order.
func (s *Set) ForcedStops() []ForcedStop {
	s.forced.mu.Lock()
	defer s.forced.mu.Unlock()
	return slices.Clone(s.forced.all)
}

// Serves reports whether the selection has a broker or a proxy, and not only nodes that those depend on.
func (s *Selection) Serves() bool {
	return slices.ContainsFunc(s.Processes(), func(n runtime.Node) bool { return s.plan.Node(n.Name()).Layer == broker.Serving })
}

// stop stops the nodes, one layer after another.
func (s *Selection) stop(ctx context.Context) error {
	for layer := range broker.Layers {
		peers := seq.Filter(s.nodes, func(n runtime.Node) bool { return s.plan.Node(n.Name()).Layer == layer })
		if err := s.stopPeers(ctx, peers); err != nil {
			return err
		}
	}
	return nil
}

// stopPeers sends SIGTERM to nodes concurrently, as in a machine's shutdown. If they stopped one after another, the last
// would lack the quorum that its shutdown needs.
func (s *Selection) stopPeers(ctx context.Context, peers []runtime.Node) error {
	forced := make([]*ForcedStop, len(peers))
	var stopping errgroup.Group
	for i, n := range peers {
		stopping.Go(func() (err error) {
			forced[i], err = s.stopNode(ctx, n)
			return err
		})
	}
	err := stopping.Wait()
	forced = slices.DeleteFunc(forced, func(f *ForcedStop) bool { return f == nil })
	mayLackQuorum := s.plan.Standstill != nil && 2*len(forced) <= len(peers)
	for _, f := range forced {
		if mayLackQuorum {
			f.Obstacle = "its peers had exited before it, so it may have lacked a quorum"
		}
		s.set.Say("broker", "%v", f)
		s.state.noteForcedStop(*f)
	}
	return err
}

// stopNode returns nil for a node that has exited in time.
func (s *Selection) stopNode(ctx context.Context, n runtime.Node) (*ForcedStop, error) {
	s.state.markDown(n.Name())
	f := ForcedStop{Node: n.Name(), Grace: s.Scaled(StopGrace)}
	if s.set.o.Case.Client.IsNone {
		f.Grace = s.Scaled(TestedStopGrace)
	}
	grace, endGrace := poll.WithTimeout(ctx, f.Grace)
	defer endGrace()
	untilKill, kill := context.WithCancel(ctx)
	if s.IsAttached() { // The engine needs a deadline, and the harness cannot dump the threads.
		untilKill = grace
	}
	isLate := false
	var watching sync.WaitGroup
	watching.Go(func() {
		defer kill()
		<-grace.Done()
		isLate = errors.Is(grace.Err(), context.DeadlineExceeded) && ctx.Err() == nil
		if isLate {
			f.Obstacle = seq.When(isStarved(ctx, n), "the machine gave it too little CPU time")
			f.Threads, f.ThreadsErr = DumpThreads(ctx, n)
		}
	})
	err := n.Stop(untilKill)
	wasKilled := untilKill.Err() != nil // A late node may still exit during its thread dump.
	endGrace()
	watching.Wait()
	if err != nil {
		return nil, err
	}
	s.set.trace("%s is stopped", n.Name())
	if !isLate || !wasKilled {
		return nil, nil
	}
	return &f, nil
}

// isStarved reports whether the nodes have work now, and get only a small share of the CPU time that they need.
func isStarved(ctx context.Context, nodes ...runtime.Node) bool {
	pids := slices.DeleteFunc(seq.Map(nodes, runtime.Node.PID), func(pid int) bool { return pid == 0 })
	if len(pids) == 0 {
		return false
	}
	meter := scheduler.NewMeter()
	_, _ = meter.Measure(pids) // The first result covers the whole life of the processes.
	poll.Sleep(ctx, loadSample)
	demand, err := meter.Measure(pids)
	return err == nil && demand.Starved()
}
