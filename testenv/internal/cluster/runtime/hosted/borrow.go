package hosted

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/auto"
)

// Cluster is a cluster that this process has borrowed from a host.
type Cluster struct {
	socket string
	wanted *wanted
	conn   *connection
	loan   reply
	// placed is set by Place.
	placed atomic.Pointer[placement]
	// returned is closed when the host has taken the cluster back, with the error returnErr.
	returned  chan struct{}
	returnErr error
}

type placement struct {
	runtime.Placement
	nodes map[string]*node
}

// placeholder is the site for which nodes are rendered until they are placed.
var placeholder = broker.Site{
	Home: "/home", Bind: "127.0.0.1",
	Port:       func(string) int { return 1 },
	Peer:       func(string, string) string { return "127.0.0.1:1" },
	Advertised: func(string) string { return "127.0.0.1:1" },
}

// Borrow returns an idle cluster with this key and these nodes, or one that has yet to be started. It returns nil if
// the process has to run the nodes itself: there is no host, or it would run them differently.
func Borrow(ctx context.Context, choice auto.Choice, key string, nodes []broker.Node) *Cluster {
	socket := os.Getenv(Variable)
	if socket == "" || slices.ContainsFunc(nodes, func(n broker.Node) bool { return n.DataLimit > 0 }) {
		return nil
	}
	w := &wanted{Key: key, Choice: choice, Env: runtimeEnv()}
	for _, n := range nodes {
		at := placeholder
		at.Node = n.Name
		w.Nodes = append(w.Nodes, render(n, at))
	}
	return borrow(ctx, socket, request{Op: opBorrow, Wanted: w})
}

// BorrowIdle returns a running cluster that can replace this one, or nil.
func (c *Cluster) BorrowIdle(ctx context.Context) *Cluster {
	return borrow(ctx, c.socket, request{Op: opBorrow, Wanted: c.wanted, IdleOnly: true})
}

func borrow(ctx context.Context, socket string, r request) *Cluster {
	conn, loan, err := ask(ctx, socket, r)
	if err != nil {
		return nil
	}
	c := &Cluster{socket: socket, wanted: r.Wanted, conn: conn, loan: loan, returned: make(chan struct{})}
	go c.listen()
	return c
}

// listen passes on the host's events until the cluster is returned.
func (c *Cluster) listen() {
	defer close(c.returned)
	defer c.conn.Close()
	for {
		event, err := c.conn.receive()
		switch p := c.placed.Load(); {
		case err != nil, event.Progress == "" && event.Died == "":
			c.returnErr = errors.Join(err, event.err())
			return
		case p == nil: // a node that has exited by now fails the probes
		case event.Died != "":
			p.nodes[event.Nodes[0].Name].state.Store(&event.Nodes[0])
			p.Died(event.Nodes[0].Name, errors.New(event.Died))
		default:
			p.Progress("%s", event.Progress)
		}
	}
}

// Running reports whether another test has started the nodes.
func (c *Cluster) Running() bool { return len(c.loan.Nodes) > 0 }

// Advertised returns the port number at which the link in front of a client port has to listen.
func (c *Cluster) Advertised(node, port string) int { return c.loan.Advertised[node+"/"+port] }

// Place is [runtime.Runtime.Place] for the nodes that were borrowed. Their logs are in a directory of the host.
func (c *Cluster) Place(ctx context.Context, p runtime.Placement) ([]runtime.Node, error) {
	placed := &placement{Placement: p, nodes: map[string]*node{}}
	var nodes []runtime.Node
	for _, spec := range p.Nodes {
		n := &node{cluster: c, name: spec.Name, advertised: p.Advertised}
		n.spec.Store(&spec)
		placed.nodes[spec.Name], nodes = n, append(nodes, n)
	}
	c.placed.Store(placed)
	if err := c.call(ctx, request{Op: opPlace}); err != nil {
		return nil, err
	}
	return nodes, nil
}

// Enter notes that a test uses the cluster. Unless it leaves again, the cluster ends when it is returned.
func (c *Cluster) Enter(ctx context.Context) error {
	return c.call(ctx, request{Op: opEnter})
}

// Leave ends a test's use. The host keeps a cluster that all tests have left reusable.
func (c *Cluster) Leave(ctx context.Context, reusable bool) error {
	return c.call(ctx, request{Op: opLeave, Reusable: reusable})
}

// Return gives the cluster back, as the end of this process does. Close the links first: another test may need their ports at once.
func (c *Cluster) Return(ctx context.Context) error {
	_ = c.conn.CloseWrite() // fails if it has been returned
	select {
	case <-c.returned:
		return c.returnErr
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// call makes a request, and records the state of the nodes that it has changed.
func (c *Cluster) call(ctx context.Context, r request) error {
	r.Loan = c.loan.Loan
	conn, answer, err := ask(ctx, c.socket, r)
	if err == nil {
		_ = conn.Close()
	}
	for _, state := range answer.Nodes {
		c.placed.Load().nodes[state.Name].state.Store(&state)
	}
	return err
}

// connection is the client's end of a request.
type connection struct {
	*net.UnixConn
	replies *json.Decoder
}

func (c *connection) receive() (r reply, err error) {
	if err = c.replies.Decode(&r); err != nil {
		err = fmt.Errorf("read from faultgate, which runs the brokers: %w", err)
	}
	return r, err
}

// ask sends a request and returns its first reply. If ctx ends, it still waits for that: Stop, for one, then kills the
// node. The caller closes the connection, unless there is an error.
func ask(ctx context.Context, socket string, r request) (*connection, reply, error) {
	dialed, err := new(net.Dialer).DialContext(context.WithoutCancel(ctx), "unix", socket)
	if err != nil {
		return nil, reply{}, fmt.Errorf("reach faultgate, which runs the brokers: %w", err)
	}
	conn := &connection{dialed.(*net.UnixConn), json.NewDecoder(dialed)}
	if err := json.NewEncoder(conn).Encode(r); err != nil {
		return nil, reply{}, errors.Join(fmt.Errorf("write to faultgate, which runs the brokers: %w", err), conn.Close())
	}
	defer context.AfterFunc(ctx, func() { _ = conn.CloseWrite() })()
	answer, err := conn.receive()
	if err = errors.Join(err, answer.err()); err != nil {
		return nil, answer, errors.Join(context.Cause(ctx), err, conn.Close())
	}
	return conn, answer, nil
}
