package lease

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// state is what the leases of a cluster have in common: the tests that use it now, which nodes are down or starting,
// and whether a node has exited unexpectedly.
type state struct {
	mu     sync.Mutex
	owners []*Set // none while the broker is idle
	dead   bool
	// full holds the nodes whose disk a fault keeps full. mayExit holds the nodes whose disk has been full since their
	// latest start.
	full, mayExit map[string]bool
	// down holds the nodes that a fault has stopped or paused, until the fault is healed.
	down map[string]bool
	// absent is the subset of down that is not part of the cluster: spares and removed nodes.
	absent map[string]bool
	// paused is the subset of down that a fault has paused.
	paused map[string]bool
	// starting holds the nodes that have been started since the broker was last ready.
	starting map[string]*nodeStart
	// untried holds the nodes that have not been ready with their current version and settings.
	untried map[string]bool
	// logSizes holds the length of each node's log at its latest start.
	logSizes map[string]int64
	// launching counts the nodes whose process is about to run.
	launching atomic.Int32
}

func newState() *state {
	return &state{
		full: map[string]bool{}, mayExit: map[string]bool{}, down: map[string]bool{}, absent: map[string]bool{},
		paused: map[string]bool{}, untried: map[string]bool{}, starting: map[string]*nodeStart{}, logSizes: map[string]int64{},
	}
}

const lastLines = 12

// maxRestarts is how many times a node is restarted after it aborts its startup. A misconfigured node aborts every time.
const maxRestarts = 3

type nodeStart struct {
	aborted bool // The node aborted its startup, and needs a restart.
	times   int  // the number of aborted startups
}

func (s *state) markDown(node string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.down[node] = true
}

func (s *state) markUp(node string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.down, node)
	delete(s.paused, node)
}

// pause records that a fault pauses a node. It returns false if the node is already paused.
func (s *state) pause(node string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.paused[node] {
		return false
	}
	s.paused[node] = true
	return true
}

// anyDown reports whether a fault has stopped or paused a member of the cluster.
func (s *state) anyDown() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.down) > len(s.absent)
}

func (s *state) setAbsent(node string, absent bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.absent, node)
	if absent {
		s.absent[node] = true
	}
}

func (s *state) isAbsent(node string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.absent[node]
}

func (s *state) isDown(node string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.down[node]
}

// markStarting records that a node is starting. Even if its disk is still full, an exit counts as unexpected until the
// broker has become ready. logSize is the length of its log so far.
func (s *state) markStarting(node string, logSize int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.mayExit, node)
	s.starting[node] = &nodeStart{}
	s.logSizes[node] = logSize
}

func (s *state) isStarting(node string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.starting[node] != nil
}

func (s *state) markUntried(node string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.untried[node] = true
}

// isRestarting reports whether nodes are starting, and all of them have worked before.
func (s *state) isRestarting() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for node := range s.starting {
		if s.untried[node] {
			return false
		}
	}
	return len(s.starting) > 0
}

// logAtStart returns the length of a node's log at its latest start.
func (s *state) logAtStart(node string) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.logSizes[node]
}

// markReady records that the broker is ready. From now on, a node whose disk is full may exit.
func (s *state) markReady() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for node := range s.starting {
		delete(s.untried, node)
	}
	clear(s.starting)
	maps.Copy(s.mayExit, s.full)
}

func (s *state) takeAbortedStart(node string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	start := s.starting[node]
	if start == nil || !start.aborted {
		return false
	}
	start.aborted = false
	return true
}

// fillDisk reserves the disk of a node for one fault at a time: if there were two, the first to
// heal would end the other as well.
func (s *state) fillDisk(node string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.full[node] {
		return errors.New("the disk of " + node + " is full already: heal that fault first")
	}
	s.full[node] = true
	s.mayExit[node] = true
	return nil
}

func (s *state) clearDisk(node string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.full, node)
}

// exited handles the exit of a node. It cancels the tests that use the cluster, unless the node's disk was full, or the
// node aborted its startup and may be restarted.
func (s *state) exited(exit *ExitError) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if start := s.starting[exit.node]; start != nil && exit.abortedStart && start.times < maxRestarts {
		start.aborted = true
		start.times++
		return
	}
	s.dead = true
	for _, owner := range s.owners {
		if s.mayExit[exit.node] {
			owner.trace("%s exited after its disk was full: %v", exit.node, exit.err)
			continue
		}
		owner.trace("%s exited unexpectedly: %v", exit.node, exit.err)
		owner.o.Scope.Cancel(exit)
	}
}

func (s *state) alive() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.dead
}

// join adds a test to those that use the cluster. It reports false if the cluster is not alive.
func (s *state) join(holder *Set) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.dead {
		s.owners = append(s.owners, holder)
	}
	return !s.dead
}

func (s *state) leave(holder *Set) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.owners = slices.DeleteFunc(s.owners, func(owner *Set) bool { return owner == holder })
}

func (s *state) noteForcedStop(f ForcedStop) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, owner := range s.owners {
		owner.forced.add(f)
	}
}

func (s *state) progress(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, owner := range s.owners {
		owner.prepares(format, args...)
	}
}

// ExitError is the unexpected exit of a node. It ends every wait, which would otherwise blame the client for it.
type ExitError struct {
	node string
	err  error
	log  string
	// quotes replace the log in the message if the node was starting.
	quotes []string
	// abortedStart means that the log contains the message of an aborted startup (broker.Node.GivesUp).
	abortedStart bool
	// failsRestart means that the node was starting, and that the exit is a failed restart. See [FailedRestart].
	failsRestart bool
}

func (e *ExitError) Error() string {
	why := evidence.ExitReason(e.err, e.log)
	if errors.Is(e.err, runtime.ErrOutOfMemory) {
		why = memoryAdvice + ", or lower BROKERFAULT_MEMORY"
	}
	if why != "" {
		why = ": " + why
	}
	logged := "; its last lines:\n" + e.log
	if len(e.quotes) > 0 {
		logged = "\n" + strings.Join(e.quotes, "\n")
	}
	return fmt.Sprintf("%s exited unexpectedly (%v)%s%s", e.node, e.err, why, logged)
}

func (e *ExitError) Unwrap() error { return e.err }
