package testenv

import (
	"context"
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

// plan is how to start and probe a cluster. Each lease has its own.
type plan struct {
	name, version string
	// image is the one that it runs from, if the user has named one.
	image string
	// setting is the one, KEY=VALUE, with which a test that names no version runs this one.
	setting string
	nodes   []broker.Node
	// attach binds the scenario's handle, such as *Kafka, to a cluster, before any other function below is
	// called. The cluster may be another test's, so the handle has to adopt its secrets.
	attach func(b *Broker)
	// secrets are the credentials and certificates that the nodes are started with.
	secrets any
	// ready is the readiness probe.
	ready Probe
	// warm, if it is not nil, must also succeed before a test gets the cluster, but not after a fault.
	warm Probe
	// settled, if it is not nil, must also succeed before a later test reuses the cluster.
	settled Probe
	// before, if it is not nil, makes the probe of what must hold before a node
	// is started; a nil probe is nothing. It may ask nodes that a part of the broker does
	// not have.
	before func(node string) Probe
	// fits, if it is not nil, returns an error if the broker cannot run in a runtime.
	fits func(runtime string) error
	// with makes the plan of the same broker after a change, and verifyChange returns an error
	// unless the change took effect, going by the broker's answers and by its logs from these
	// offsets on.
	with func(c Change) (plan, error)
	// standstill, if it is not nil, returns what the broker cannot do because faults have taken too
	// many of its nodes away, or "".
	standstill func() string
	// step, if it is not nil, returns the settings that a node needs beside a change of its version
	// while the others keep theirs.
	step         func() map[string]string
	verifyChange func(ctx context.Context, b *Broker, c Change, logs map[string]int64) error
	// rejection, if it is not nil, describes a request that the test's clients have sent at least so many times, up
	// to three, and that the broker does not support. It returns "" if there is none.
	rejection func(ctx context.Context, times int) string
	// handshakes has the handshake at each port that has one, by the port's name.
	handshakes map[string]handshake
	// inspect, if it is not nil, is called with the link in front of each port, by the port's name, once
	// all links of the lease are open.
	inspect func(port string, l *link.Link)
	// frames and newLinks implement the methods of hooks.Broker with these names.
	frames   func() *framing.Rules
	newLinks func(faults link.Inspector) (map[string]*link.Link, error)
	// countErrors, if it is not nil, makes the links count the error responses that clients get from now on.
	countErrors func()
	// gateways are the links, by node/port, of the nodes that pass the requests of clients on to other nodes.
	gateways []string
	// cache is the one that inspect installs, or nil.
	cache *framing.Cache
	// spec is what the nodes were made of. Two plans with one name, version and
	// spec are of brokers that are alike.
	spec any
	// concurrent says that several tests can use the broker at the same time.
	concurrent bool
	// usesLinks means that the nodes themselves keep connections to the client addresses.
	usesLinks bool
	// secured means that clients use TLS or authentication. A Concurrent case may change the secrets, so it
	// has such a cluster to itself, unless it is a suite's.
	secured bool
}

// release returns the version, and the image that has it if the user has named one.
func (p plan) release() string { return release(p.version, p.image) }

// key is equal for plans whose clusters are interchangeable.
func (p plan) key() string { return fmt.Sprintf("%s %s %+v", p.name, p.release(), p.spec) }

// node returns the node of a name; the zero value is of none.
func (p plan) node(name string) broker.Node {
	for _, n := range p.nodes {
		if n.Name == name {
			return n
		}
	}
	return broker.Node{}
}

// launchedWith returns the plan with its launches changed, also after a restart with another version.
func (p plan) launchedWith(change func(*broker.Launch)) plan {
	if with := p.with; with != nil {
		p.with = func(c Change) (plan, error) {
			next, err := with(c)
			return next.launchedWith(change), err
		}
	}
	p.nodes = slices.Clone(p.nodes)
	for i, n := range p.nodes {
		p.nodes[i].Launch = func(at broker.Site) broker.Launch {
			l := n.Launch(at)
			change(&l)
			return l
		}
	}
	return p
}
