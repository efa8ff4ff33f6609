package hosted

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
)

// member is the host's side of a node.
type member struct {
	cluster *cluster
	ports   []broker.Port
	node    runtime.Node
	site    site
	// launch is what the borrower has rendered last, and at is the site for which the runtime has asked for it.
	launch atomic.Pointer[broker.Launch]
	at     atomic.Pointer[broker.Site]
}

// launchAs takes over a launch, and returns the node that the runtime gets.
func (m *member) launchAs(spec nodeSpec) broker.Node {
	m.launch.Store(&spec.Launch)
	return broker.Node{Name: spec.Name, Distribution: spec.Distribution, Ports: spec.Ports, Data: spec.Data,
		Launch: func(at broker.Site) broker.Launch {
			m.at.Store(&at)
			return *m.launch.Load()
		}}
}

// adopt records the placed node and its site, which a runtime reveals only to Launch.
func (m *member) adopt(n runtime.Node) {
	n.Launch()
	at := m.at.Load()
	m.node, m.site = n, site{Home: at.Home, Bind: at.Bind, Ports: map[string]int{}, Peers: map[string]string{}}
	for _, port := range m.ports {
		m.site.Ports[port.Name] = at.Port(port.Name)
	}
	for _, peer := range m.cluster.specs {
		for _, port := range peer.Ports {
			m.site.Peers[peer.Name+"/"+port.Name] = at.Peer(peer.Name, port.Name)
		}
	}
}

func (m *member) state() nodeState {
	n := m.node
	s := nodeState{Name: n.Name(), LogFile: n.LogFile(), Where: n.Where(), PID: n.PID(), Addresses: map[string]string{}, Site: m.site}
	for _, port := range m.ports {
		s.Addresses[port.Name], _ = n.Address(port.Name)
	}
	return s
}

func (m *member) do(ctx context.Context, op operation, spec nodeSpec) error {
	n, next := m.node, m.launchAs(spec)
	switch op {
	case opFetch:
		return n.Fetch(ctx, spec.Distribution, m.cluster.progress)
	case opBecome:
		return n.Become(ctx, next, m.cluster.progress)
	case opDisk:
		_, err := n.Disk()
		return err
	}
	method := map[operation]func(context.Context) error{
		opStart: n.Start, opStop: n.Stop, opKill: n.Kill, opPause: n.Pause, opResume: n.Resume,
		opDumpThreads: n.DumpThreads, opKeep: n.Keep, opRewrite: n.Rewrite, opWipe: n.Wipe, opClose: n.Close,
	}[op]
	if method == nil {
		return fmt.Errorf("%q is no operation of a node", op)
	}
	return method(ctx)
}
