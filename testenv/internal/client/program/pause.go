package program

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/platform"
)

// Pause returns a fault that freezes the process group until it is healed.
func (r *Runner) Pause() fault.Steps {
	var frozen atomic.Pointer[Process]
	var wasFrozen atomic.Bool
	return fault.Steps{
		Apply: func(context.Context) error {
			if r.IsPaused() {
				return errors.New("the program is paused already: heal that fault first")
			}
			if r.instance.IsStopping() {
				return errors.New("the program is stopped: heal that fault first")
			}
			frozen.Store(nil)
			return nil
		},
		// The signal is sent here, and again each time, because the program may be between two processes.
		Proof: func(ctx context.Context) error {
			p := r.instance.Process()
			frozen.Store(p)
			r.paused.Store(p)
			if err := p.Signal(supervisor.Freeze); err != nil {
				return err
			}
			if err := p.requireFrozen(ctx); err != nil {
				return err
			}
			wasFrozen.Store(true)
			return nil
		},
		Heal: func(context.Context) error {
			if p := frozen.Swap(nil); p != nil && r.paused.Load() == p {
				return r.resume()
			}
			return nil
		},
		Effect: func() string { return fault.EffectIf(wasFrozen.Load(), "was frozen") },
	}
}

// IsPaused reports whether the running process is frozen.
func (r *Runner) IsPaused() bool {
	p := r.paused.Load()
	return p != nil && !p.HasEnded()
}

func (r *Runner) resume() error {
	if p := r.paused.Swap(nil); p != nil {
		return p.Signal(supervisor.Resume)
	}
	return nil
}

// requireFrozen returns an error unless the system reports the process and all of its descendants as stopped.
func (p *Process) requireFrozen(ctx context.Context) error {
	if p.HasEnded() {
		return errors.New("the program is not running")
	}
	for _, pid := range p.pids() {
		states := platform.ThreadStates(pid)
		if !platform.Linux {
			out, _ := exec.CommandContext(ctx, "ps", "-o", "state=", "-p", strconv.Itoa(pid)).Output() // It fails after the exit.
			states = fmt.Sprintf("%.1s", strings.TrimSpace(string(out)))
		}
		hasExited := strings.Trim(states, "Z") == ""
		if hasExited && pid == p.pid {
			return errors.New("the program is not running")
		}
		if strings.Trim(states, "TZ") != "" {
			return fmt.Errorf("process %d of the program is not stopped; SIGSTOP reaches only the program's process group", pid)
		}
	}
	return nil
}

// pids returns the process and its descendants. Without /proc, it finds no descendants.
func (p *Process) pids() []int { return platform.WithDescendants([]int{p.pid}) }
