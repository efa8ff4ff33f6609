package hosted

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/network/ports"
)

// cluster is a cluster of the host. It implements scheduler.Cluster.
type cluster struct {
	runtime runtime.Runtime
	specs   []nodeSpec
	created time.Time
	logDir  string
	// advertised are held for as long as the nodes exist, by node/port, so that nothing else can listen there between loans.
	advertised map[string]*ports.Port
	dead       atomic.Bool

	mu      sync.Mutex
	members []*member
	// events is nil while the cluster is idle.
	events *json.Encoder
}

func (h *Host) newCluster(w wanted) (*cluster, error) {
	rt, err := h.runtimeOf(w.Choice)
	if err != nil {
		return nil, err
	}
	c := &cluster{runtime: rt, specs: w.Nodes, created: time.Now(), advertised: map[string]*ports.Port{}}
	if c.logDir, err = os.MkdirTemp(h.dir, "log-"); err != nil {
		return nil, fmt.Errorf("make a directory for logs: %w", err)
	}
	for _, n := range w.Nodes {
		for _, port := range n.Ports {
			if !port.Client {
				continue
			}
			held, err := ports.Hold()
			if err != nil {
				return nil, errors.Join(err, stop(c))
			}
			c.advertised[n.Name+"/"+port.Name] = held
		}
	}
	return c, nil
}

// lendTo describes the cluster to its borrower, who gets its events from then on.
func (c *cluster) lendTo(loan int, events *json.Encoder) {
	first := reply{Loan: loan, Advertised: map[string]int{}, Nodes: c.states()}
	for name, port := range c.advertised {
		first.Advertised[name] = port.Number
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	_ = events.Encode(first)
	c.events = events
}

func (c *cluster) takeBack() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.events = nil
}

func (c *cluster) tell(event reply) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.events != nil {
		_ = c.events.Encode(event)
	}
}

func (c *cluster) progress(format string, args ...any) {
	c.tell(reply{Progress: fmt.Sprintf(format, args...)})
}

func (c *cluster) died(node string, err error) {
	c.dead.Store(true)
	c.tell(reply{Died: err.Error(), Nodes: []nodeState{c.member(node).state()}})
}

// place places the nodes, unless an earlier borrower has.
func (c *cluster) place(ctx context.Context) error {
	if len(c.all()) > 0 {
		return nil
	}
	p := runtime.Placement{
		LogDir: c.logDir, Died: c.died, Progress: c.progress,
		Advertised: func(node, port string) string { return fmt.Sprintf("127.0.0.1:%d", c.advertised[node+"/"+port].Number) },
	}
	members := make([]*member, len(c.specs))
	for i, spec := range c.specs {
		members[i] = &member{cluster: c, ports: spec.Ports}
		p.Nodes = append(p.Nodes, members[i].launchAs(spec))
	}
	nodes, err := c.runtime.Place(ctx, p)
	if err != nil {
		return err
	}
	for i, n := range nodes {
		members[i].adopt(n)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.members = members
	return nil
}

func (c *cluster) all() []*member {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.members
}

func (c *cluster) member(name string) *member {
	for _, m := range c.all() {
		if m.node.Name() == name {
			return m
		}
	}
	return nil
}

func (c *cluster) states() (all []nodeState) {
	for _, m := range c.all() {
		all = append(all, m.state())
	}
	return all
}

func (c *cluster) Alive() bool    { return !c.dead.Load() }
func (*cluster) Overloaded() bool { return false }

func (c *cluster) Stop(ctx context.Context) (errs error) {
	for _, m := range slices.Backward(c.all()) {
		errs = errors.Join(errs, m.node.Close(ctx))
	}
	for _, port := range c.advertised {
		port.Close()
	}
	return errors.Join(errs, os.RemoveAll(c.logDir))
}
