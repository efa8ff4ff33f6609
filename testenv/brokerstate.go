package testenv

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// brokerState is what a broker's parts have in common: the tests that use it at present, which
// nodes are down or starting, and whether a node has exited unexpectedly.
type brokerState struct {
	mu     sync.Mutex
	owners []*Env // none while the broker is idle
	dead   bool
	// full are the nodes whose disk a fault keeps full, and mayExit those whose disk was full
	// since their latest start.
	full, mayExit map[string]bool
	// down are the nodes that a fault has stopped or frozen, and that no heal has brought back.
	down map[string]bool
	// absent are those of them that are not members of the cluster: spares, and removed nodes.
	absent map[string]bool
	// paused are those of them that a fault has frozen.
	paused map[string]bool
	// starting are the nodes whose latest start has not led to a ready broker yet.
	starting map[string]*nodeStart
	// launching counts the nodes whose process is about to run.
	launching atomic.Int32
}

// lastLines is how much of its log a message about a broken broker has.
const lastLines = 12

// maxRestarts is how often a node that gives up its start is started again: a node that is
// configured wrong gives up each time.
const maxRestarts = 3

// nodeStart is the start of a node.
type nodeStart struct {
	gaveUp bool // and is to be started again
	times  int  // how often it gave up
}

// markDown notes that a fault takes a node away, and markUp that the node runs again.
func (s *brokerState) markDown(node string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down == nil {
		s.down = map[string]bool{}
	}
	s.down[node] = true
}

func (s *brokerState) markUp(node string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.down, node)
	delete(s.paused, node)
}

// pause notes that a fault freezes a node, and reports whether none has already.
func (s *brokerState) pause(node string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.paused[node] {
		return false
	}
	if s.paused == nil {
		s.paused = map[string]bool{}
	}
	s.paused[node] = true
	return true
}

// anyDown reports whether a fault has taken a node away.
func (s *brokerState) anyDown() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.down) > len(s.absent)
}

func (s *brokerState) setAbsent(node string, absent bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.absent == nil {
		s.absent = map[string]bool{}
	}
	if delete(s.absent, node); absent {
		s.absent[node] = true
	}
}

func (s *brokerState) isAbsent(node string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.absent[node]
}

func (s *brokerState) isDown(node string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.down[node]
}

// markStarting begins a new start of a node. If it starts on a disk that is still full, it has to
// become ready before it may exit for that.
func (s *brokerState) markStarting(node string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.mayExit, node)
	if s.starting == nil {
		s.starting = map[string]*nodeStart{}
	}
	s.starting[node] = &nodeStart{}
}

// markReady notes that the broker is ready: from now on nodes whose disk is full may exit.
func (s *brokerState) markReady() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.starting)
	for node := range s.full {
		s.mayExit[node] = true
	}
}

// takeRestart reports whether a node has given up its start since the last call.
func (s *brokerState) takeRestart(node string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	start := s.starting[node]
	if start == nil || !start.gaveUp {
		return false
	}
	start.gaveUp = false
	return true
}

// exited ends the tests that use the broker, unless the node gave up its start or its disk was
// full.
func (s *brokerState) exited(d *brokerExited) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if start := s.starting[d.node]; start != nil && d.gaveUp && start.times < maxRestarts {
		start.gaveUp = true
		start.times++
		return
	}
	s.dead = true
	for _, owner := range s.owners {
		if s.mayExit[d.node] {
			owner.timeline.Add("broker", "%s exited, its disk having been full: %v", d.node, d.err)
			continue
		}
		owner.timeline.Add("broker", "%s exited unexpectedly: %v", d.node, d.err)
		owner.cancel(d)
	}
}

// alive reports whether no node has exited unexpectedly.
func (s *brokerState) alive() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.dead
}

// join adds a test to those that use the cluster. It reports false if the cluster is not alive.
func (s *brokerState) join(e *Env) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.dead {
		s.owners = append(s.owners, e)
	}
	return !s.dead
}

func (s *brokerState) leave(e *Env) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.owners = slices.DeleteFunc(s.owners, func(owner *Env) bool { return owner == e })
}

// progress reports a slow step of the runtime to the tests that use the cluster.
func (s *brokerState) progress(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, owner := range s.owners {
		owner.say("prepare", format, args...)
	}
}

// brokerExited is the unexpected exit of a node. It ends every wait: what follows would blame the
// client for it.
type brokerExited struct {
	node string
	err  error
	log  string
	// gaveUp says that the log has the words with which the node gives up a start
	// (broker.Node.GivesUp).
	gaveUp bool
}

func (d *brokerExited) Error() string {
	why := evidence.ExitReason(d.err, d.log)
	if why != "" {
		why = ": " + why
	}
	return fmt.Sprintf("%s exited unexpectedly (%v)%s; its last lines:\n%s", d.node, d.err, why, d.log)
}

func (d *brokerExited) Unwrap() error { return d.err }

// explain adds the end of each node's log to an error that has none.
func (b *Broker) explain(err error) error {
	var exited *brokerExited
	if errors.As(err, &exited) || b.isAttached() {
		return err
	}
	for _, n := range b.nodes {
		err = fmt.Errorf("%w\nlast lines of %s:\n%s", err, n.Name(), evidence.LogTail(n.LogFile(), lastLines))
	}
	return err
}
