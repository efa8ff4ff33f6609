package program

import (
	"sync"
	"syscall"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// The pause before a restart doubles with each exit.
const (
	firstBackoff = time.Second
	MaxBackoff   = 8 * time.Second
)

// instance is a copy of the service. Like an orchestrator, it restarts a program that exits.
type instance struct {
	execute func(supervisor.Command) (*Process, error)
	// stdin is nil unless it is the input.
	stdin *Stdin
	// exited is called after each unexpected exit.
	exited func(Exit)

	mu      sync.Mutex
	command supervisor.Command
	current *Process
	// wanted says that the process should be running, so an exit is unexpected.
	wanted  bool
	backoff time.Duration
	exits   []Exit
}

// Exit describes an unexpected end of the service's process.
type Exit struct {
	Began  time.Time
	Status string
}

// Start starts a process, and enables restarts.
func (i *instance) Start() error {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.wanted = true
	i.backoff = firstBackoff
	return i.launch()
}

// launch starts a process. The caller holds mu.
func (i *instance) launch() error {
	if i.stdin != nil {
		if err := i.stdin.open(); err != nil {
			return err
		}
	}
	p, err := i.execute(i.command)
	if err != nil {
		return err
	}
	i.current = p
	go func() {
		<-p.ended
		i.mu.Lock()
		defer i.mu.Unlock()
		if i.wanted && i.current == p {
			i.scheduleRestart(Exit{p.Began, p.Status()})
		}
	}()
	return nil
}

// scheduleRestart records an exit. The caller holds mu.
func (i *instance) scheduleRestart(e Exit) {
	i.exits = append(i.exits, e)
	ended := i.current
	time.AfterFunc(i.backoff, func() {
		i.mu.Lock()
		defer i.mu.Unlock()
		if !i.wanted || i.current != ended {
			return
		}
		if err := i.launch(); err != nil {
			i.scheduleRestart(Exit{time.Now(), err.Error()})
		}
	})
	i.backoff = min(2*i.backoff, MaxBackoff)
	go i.exited(e)
}

// ResetBackoff resets the back-off, since the exits so far may have been due to a fault.
func (i *instance) ResetBackoff() {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.backoff = firstBackoff
}

// ExitsSince returns the unexpected exits of the processes that were started after a time.
func (i *instance) ExitsSince(t time.Time) []Exit {
	i.mu.Lock()
	defer i.mu.Unlock()
	return seq.Filter(i.exits, func(e Exit) bool { return e.Began.After(t) })
}

// Process returns the latest process, or nil.
func (i *instance) Process() *Process {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.current
}

// release disables restarts, and returns the latest process, or nil if none was started.
func (i *instance) release() *Process {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.wanted = false
	return i.current
}

// Terminate asks the service to exit. A program that reads stdin gets EOF instead of SIGTERM, since it could not know
// about lines that are still in the pipe.
func (i *instance) Terminate() error {
	p := i.release()
	if i.stdin != nil {
		i.stdin.End()
		return nil
	}
	return p.Signal(syscall.SIGTERM)
}

// IsStopping reports whether restarts are disabled.
func (i *instance) IsStopping() bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	return !i.wanted
}

// Kill disables restarts, and kills the process.
func (i *instance) Kill() {
	if p := i.release(); p != nil {
		p.Kill()
	}
}
