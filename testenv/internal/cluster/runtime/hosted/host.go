package hosted

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/auto"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
)

// maxAge is the age from which a cluster is not lent again. Tests leave their topics behind, which slow it down.
const maxAge = 10 * time.Minute

// stopLimit bounds the stop of a cluster.
const stopLimit = time.Minute

// NewRuntime creates a runtime, as [auto.New] does.
type NewRuntime func(context.Context, auto.Choice) (runtime.Runtime, error)

// Host lends clusters to other processes. If its process is killed, the supervisor ends them.
type Host struct {
	newRuntime NewRuntime
	life       context.Context
	end        context.CancelFunc
	dir        string
	listener   net.Listener
	requests   sync.WaitGroup
	clusters   *scheduler.Scheduler

	mu       sync.Mutex
	runtimes map[auto.Choice]func() (runtime.Runtime, error)
	loans    map[int]*loan
	lastLoan int
}

// Listen starts a host, at a socket that only this user can reach.
func Listen(ctx context.Context, newRuntime NewRuntime) (*Host, error) {
	session, err := supervisor.Current()
	if err != nil {
		return nil, err
	}
	h := &Host{newRuntime: newRuntime, runtimes: map[auto.Choice]func() (runtime.Runtime, error){}, loans: map[int]*loan{}}
	if h.dir, err = os.MkdirTemp(session.Dir, ""); err != nil {
		return nil, fmt.Errorf("make a directory for shared clusters: %w", err)
	}
	if h.listener, err = new(net.ListenConfig).Listen(ctx, "unix", filepath.Join(h.dir, "s")); err != nil {
		return nil, errors.Join(err, os.RemoveAll(h.dir))
	}
	// The borrowers limit how many clusters are in use.
	limits := scheduler.DefaultLimits()
	limits.Exclusive, limits.CPUs, limits.Patience = math.MaxInt, math.MaxInt, 0
	h.clusters = scheduler.New(func() scheduler.Limits { return limits })
	h.life, h.end = context.WithCancel(context.WithoutCancel(ctx))
	h.requests.Go(h.accept)
	return h, nil
}

// Socket returns the value of [Variable] for the borrowers.
func (h *Host) Socket() string { return h.listener.Addr().String() }

// Close ends all clusters, borrowed or idle.
func (h *Host) Close() error {
	h.end()
	err := h.listener.Close()
	h.requests.Wait()
	return errors.Join(err, stop(h.clusters.Drain()...), os.RemoveAll(h.dir))
}

func (h *Host) accept() {
	for h.life.Err() == nil {
		conn, err := h.listener.Accept()
		if err != nil {
			time.Sleep(10 * time.Millisecond) // no free file descriptor, or Close
			continue
		}
		h.requests.Go(func() { h.serve(conn) })
	}
}

func (h *Host) serve(conn net.Conn) {
	defer conn.Close()
	defer context.AfterFunc(h.life, func() { _ = conn.Close() })()
	out, in := json.NewEncoder(conn), json.NewDecoder(conn)
	in.DisallowUnknownFields() // a newer testenv then runs its nodes itself
	var r request
	if err := in.Decode(&r); err != nil {
		_ = out.Encode(failure(err))
		return
	}
	ctx, cancel := context.WithCancel(h.life)
	defer cancel()
	go func() {
		_, _ = io.Copy(io.Discard, conn)
		cancel()
	}()
	if r.Op == opBorrow && r.Wanted != nil {
		_ = out.Encode(failure(h.lend(ctx, *r.Wanted, r.IdleOnly, out)))
		return
	}
	h.mu.Lock()
	l := h.loans[r.Loan]
	if l != nil {
		l.requests.Add(1)
		defer l.requests.Done()
	}
	h.mu.Unlock()
	if l == nil {
		_ = out.Encode(failure(fmt.Errorf("the cluster has been returned: %w", runtime.ErrNotRunning)))
		return
	}
	defer context.AfterFunc(l.ctx, cancel)()
	_ = out.Encode(l.do(ctx, r))
}

// lend lends a cluster until ctx ends.
func (h *Host) lend(ctx context.Context, w wanted, idleOnly bool, events *json.Encoder) error {
	if !slices.Equal(w.Env, runtimeEnv()) {
		return errors.New("the borrower has another environment")
	}
	key, err := json.Marshal(w)
	if err != nil {
		return err
	}
	grant, err := h.clusters.Acquire(ctx, scheduler.Request{Key: string(key), Mode: scheduler.Exclusive, Nodes: len(w.Nodes)})
	if err != nil {
		return err
	}
	c, idle := grant.Cluster().(*cluster)
	for ; idle && !c.Alive(); c, idle = grant.Cluster().(*cluster) {
		_ = stop(c) // the supervisor removes any remains
		grant.Discard()
	}
	switch {
	case !idle && idleOnly:
		err = errors.New("no such cluster is idle")
	case !idle:
		c, err = h.newCluster(w)
	}
	if err != nil {
		grant.Fail(err)
		return err
	}
	grant.Ready(c)
	l := &loan{ctx: ctx, cluster: c}
	h.mu.Lock()
	h.lastLoan++
	id := h.lastLoan
	h.loans[id] = l
	h.mu.Unlock()
	c.lendTo(id, events)

	<-ctx.Done()
	h.mu.Lock()
	delete(h.loans, id)
	h.mu.Unlock()
	l.requests.Wait()
	c.takeBack()
	return stop(grant.Release(l.reusable() && time.Since(c.created) < maxAge)...)
}

// runtimeOf returns the host's one runtime for a choice.
func (h *Host) runtimeOf(choice auto.Choice) (runtime.Runtime, error) {
	h.mu.Lock()
	if h.runtimes[choice] == nil {
		h.runtimes[choice] = sync.OnceValues(func() (runtime.Runtime, error) { return h.newRuntime(h.life, choice) })
	}
	get := h.runtimes[choice]
	h.mu.Unlock()
	return get()
}

func stop(clusters ...scheduler.Cluster) (errs error) {
	ctx, cancel := context.WithTimeout(context.Background(), stopLimit)
	defer cancel()
	for _, c := range clusters {
		errs = errors.Join(errs, c.Stop(ctx))
	}
	return errs
}
