package testenv

import (
	"context"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

// changeLimit bounds a fault that stops and starts brokers.
const changeLimit = readyLimit + 2*stopGrace

// with returns the fault with the steps that a broker's package has for it.
func (f Fault) with(s fault.Steps) Fault {
	f.Apply, f.Bites, f.Heal, f.effect = s.Apply, s.Proof, s.Heal, s.Effect
	return f
}

// frameName returns the name of a fault of frames, of which nth is one, or zero for all.
func frameName(frames fmt.Stringer, nth int, become string) string {
	if nth > 0 {
		return frames.String() + " is " + become
	}
	return frames.String() + " are " + become
}

// failedWith says what becomes of requests or responses that fail with an error code.
func failedWith(code string, responses bool) string {
	if responses {
		return "replaced with " + code
	}
	return "rejected with " + code
}

// target implements fault.Target without adding methods to the API.
type target struct{ view }

func (t target) Processes() []runtime.Node            { return t.b.current().nodes }
func (t target) Links() map[string]*link.Link         { return t.b.current().links }
func (t target) Kill(ctx context.Context) error       { return t.b.Kill().Apply(ctx) }
func (t target) ShutDown(ctx context.Context) error   { return t.b.shutDown(ctx) }
func (t target) StartUp(ctx context.Context) error    { return t.b.startUp(ctx) }
func (t target) Select(names ...string) fault.Nodes   { return target{view{t.b.part(names...)}} }
func (t target) IsAbsent(node string) bool            { return t.b.state.isAbsent(node) }
func (t target) SetAbsent(node string, absent bool)   { t.b.state.setAbsent(node, absent) }
func (t target) RefreshMembers(ctx context.Context)   { t.b.refreshMembers(ctx) }
func (t target) Context() context.Context             { return t.b.env.ctx }
func (t target) Scaled(d time.Duration) time.Duration { return t.b.env.scaled(d) }

// verifiedBy adapts a broker's proof of a change to plan.verifyChange.
func verifiedBy(
	verify func(context.Context, []runtime.Node, fault.Change) error,
) func(context.Context, *Broker, Change, map[string]int64) error {
	return func(ctx context.Context, b *Broker, c Change, logs map[string]int64) error {
		return verify(ctx, b.nodes, fault.Change{Version: c.Version, Config: c.Config, LogFrom: logs})
	}
}
