package up

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
)

var errHealedEarly = errors.New("it was healed before it was proven")

// Heal undoes and returns the faults that match the request's name, arguments and node. Empty fields match any fault.
// It cancels a pending verification, and waits for another injection only if that injection restarts a node.
func (b *Broker) Heal(ctx context.Context, r Request) (healed []string, err error) {
	if r.Fault != "" && !r.IsKnown() {
		return nil, failure(Invalid, "%v", UnknownFault(r.Fault))
	}
	if err := cmp.Or(context.Cause(ctx), context.Cause(b.Context())); err != nil {
		return nil, err
	}
	b.working.RLock()
	defer b.working.RUnlock()
	b.mu.Lock()
	selected := slices.DeleteFunc(slices.Clone(b.faults), func(f *injected) bool { return !f.row().occupies() || !r.selects(f.Request) })
	b.mu.Unlock()
	if name := strings.TrimSpace(r.String()); len(selected) == 0 && name != "" {
		active := cmp.Or(strings.Join(b.Status().Active, ", "), "none")
		return nil, failure(Conflict, "heal %s: no such fault is active; the active faults are: %s", name, active)
	}
	// Heal the faults concurrently, because a restarted node may become ready only once other nodes restore its quorum.
	wasActive := make([]bool, len(selected))
	errs := make([]error, len(selected))
	var healing sync.WaitGroup
	for i, f := range selected {
		healing.Go(func() { wasActive[i], errs[i] = b.healOne(f) })
	}
	healing.Wait()
	healed = []string{}
	code := NoEffect
	for i, f := range selected {
		if hasCode(errs[i], NotHealed) {
			code = NotHealed
		} else if wasActive[i] {
			healed = append(healed, f.String())
		}
	}
	if err := errors.Join(errs...); err != nil {
		return healed, failure(code, "%v", err)
	}
	if r.Fault == "" {
		return healed, b.checkAttached(ctx)
	}
	return healed, nil
}

func (r Request) selects(f Request) bool {
	hasArgs := len(r.Args) <= len(f.Args) && slices.Equal(r.Args, f.Args[:len(r.Args)])
	hasFlags := f.Node == cmp.Or(r.Node, f.Node) && f.Only == cmp.Or(r.Only, f.Only)
	return f.Fault == cmp.Or(r.Fault, f.Fault) && hasArgs && hasFlags
}

func (b *Broker) healOne(f *injected) (wasActive bool, err error) {
	if !f.row().oneShot {
		f.abandon(errHealedEarly)
	}
	f.busy.Lock()
	defer f.busy.Unlock()
	if f.isOver {
		return false, nil
	}
	var missed error
	if f.Arm {
		missed = f.proof(b.Context())
	}
	if err := b.undo(f); err != nil {
		b.log("could not heal %s", f)
		return true, failure(NotHealed, "heal %s: %v", f, err)
	}
	b.forget(f)
	b.log("healed %s", f)
	if missed != nil {
		return true, failure(NoEffect, "%s is healed, but it hit nothing: %v", f, missed)
	}
	return true, nil
}

func (b *Broker) undo(f *injected) error {
	if f.row().changesProcesses() {
		b.processes.RLock()
		defer b.processes.RUnlock()
	}
	return f.life.Undo(b.Context())
}
