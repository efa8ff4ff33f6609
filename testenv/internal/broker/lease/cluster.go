package lease

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// cluster is a set of nodes that a runtime has allocated. It can outlive the test that started it.
type cluster struct {
	state   *state
	specs   []broker.Node
	members []runtime.Node // in the order of specs
	// advertised are the links whose addresses the nodes advertise, by node/port.
	advertised map[string]*link.Link
	// secrets are the credentials and certificates that the cluster was started with.
	secrets any
	logDir  string
	// relays means that a proxy of the runtime, such as Docker's, is in front of the nodes.
	relays bool
	// kept makes saveStartupData run only once.
	kept sync.Once
	// upgrade is the latest restart that named a version, even the original one, or nil.
	upgrade atomic.Pointer[Upgrade]
	// load measures the nodes' CPU demand for the scheduler, under the scheduler's lock.
	load *scheduler.Meter
	// freeMemory ends the cluster's reservation of memory. It is nil if there is none.
	freeMemory func()

	// linksMu guards parked and cohortLinks.
	linksMu sync.Mutex
	parked  []*link.Link
	// cohortLinks holds the private links of all tests that share process faults (a cohort), because such a fault
	// affects them all.
	cohortLinks map[*Lease]map[string]*link.Link
}

func newCluster(p Plan) *cluster {
	return &cluster{
		state: newState(), load: scheduler.NewMeter(), specs: p.Nodes, secrets: p.Secrets,
		advertised: map[string]*link.Link{}, cohortLinks: map[*Lease]map[string]*link.Link{},
	}
}

// place gives the nodes their ports, links and directories, and downloads what they need. fixedPorts holds the port
// numbers that certain links must listen on, by node/port.
func (c *cluster) place(ctx context.Context, rt runtime.Runtime, fixedPorts map[string]int) error {
	session, err := supervisor.Current()
	if err != nil {
		return err
	}
	if c.logDir, err = os.MkdirTemp(session.Dir, "log-"); err != nil {
		return fmt.Errorf("make a directory for logs: %w", err)
	}
	c.relays = rt.Relays()
	for _, n := range c.specs {
		c.state.markUntried(n.Name)
		if n.Spare {
			c.state.markDown(n.Name)
		}
		for _, port := range n.Ports {
			if !port.Client {
				continue
			}
			l, err := link.ListenAt(n.Name+"/"+port.Name, fixedPorts[n.Name+"/"+port.Name])
			if err != nil {
				return err
			}
			c.advertised[n.Name+"/"+port.Name] = l
		}
	}
	ctx, cancel := context.WithTimeout(ctx, PlaceLimit)
	defer cancel()
	c.members, err = rt.Place(ctx, runtime.Placement{
		Nodes: c.specs, Advertised: c.Advertised, LogDir: c.logDir, Died: c.NoteExit, Progress: c.state.progress,
	})
	if err != nil {
		return err
	}
	for name, l := range c.advertised {
		c.forward(l, name)
	}
	return nil
}

// Advertised returns the address that a node was told to advertise for a client port.
func (c *cluster) Advertised(node, port string) string {
	if l := c.advertised[node+"/"+port]; l != nil {
		return l.Address()
	}
	return "" // The cluster is attached.
}

// forward points a link at a node's port, given as node/port.
func (c *cluster) forward(l *link.Link, to string) {
	if c.relays {
		l.Relayed()
	}
	node, port, _ := strings.Cut(to, "/")
	i := slices.IndexFunc(c.members, func(n runtime.Node) bool { return n.Name() == node })
	l.Forward(func() (string, error) { return c.members[i].Address(port) })
}

// park makes a link reset all connections permanently, but keeps its port until the cluster stops. A client that still
// dials the address thus cannot reach a later test's link.
func (c *cluster) park(l *link.Link) {
	l.Cut()
	l.Inspect(nil)
	c.linksMu.Lock()
	defer c.linksMu.Unlock()
	c.parked = append(c.parked, l)
}

// NoteExit is called by the runtime when a node exits unexpectedly.
func (c *cluster) NoteExit(node string, err error) {
	exit := &ExitError{node: node, err: err}
	for _, n := range c.members {
		if n.Name() != node {
			continue
		}
		exit.log = evidence.LogTail(n.LogFile(), lastLines)
		if c.state.isStarting(node) {
			exit.quotes, _ = c.state.quoteLogs(n)
			exit.failsRestart = c.state.isRestarting() && !c.state.logsOutsideCause(n)
		}
	}
	exit.abortedStart = slices.ContainsFunc(c.specs, func(n broker.Node) bool {
		return n.Name == node && n.GivesUp != "" && strings.Contains(exit.log, n.GivesUp)
	})
	c.state.exited(exit)
}

func (c *cluster) pids() (pids []int) {
	for _, n := range c.members {
		if pid := n.PID(); pid != 0 {
			pids = append(pids, pid)
		}
	}
	return pids
}

// saveStartupData saves the data that speeds up later starts. Only the first call has an effect. The cluster must
// have been ready.
func (c *cluster) saveStartupData(ctx context.Context) (errs error) {
	c.kept.Do(func() {
		for i, n := range c.members {
			if !c.specs[i].Spare {
				errs = errors.Join(errs, n.Keep(ctx))
			}
		}
	})
	return errs
}

func (c *cluster) close(ctx context.Context) (errs error) {
	for _, l := range c.advertised {
		errs = errors.Join(errs, l.Close())
	}
	for _, l := range c.parked {
		errs = errors.Join(errs, l.Close())
	}
	for _, n := range slices.Backward(c.members) {
		errs = errors.Join(errs, n.Close(ctx))
	}
	if c.freeMemory != nil {
		c.freeMemory()
	}
	return errors.Join(errs, os.RemoveAll(c.logDir))
}

// scheduled implements scheduler.Cluster. It is a separate type because methods of cluster would become part of the API
// of Lease.
type scheduled struct{ *cluster }

func (s scheduled) Alive() bool { return s.state.alive() }

func (s scheduled) Stop(ctx context.Context) error { return s.close(ctx) }

func (s scheduled) Overloaded() bool {
	demand, err := s.load.Measure(s.pids())
	return err == nil && demand.Starved()
}
