package up

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
)

// Code tells the kinds of [Error] apart.
type Code string

// The codes.
const (
	// Invalid is a request that this broker can never take.
	Invalid Code = "invalid"
	// Conflict is a request that does not go with the faults that are active.
	Conflict Code = "conflict"
	// NoEffect is a fault that could not be applied or proven. It has been undone.
	NoEffect Code = "no_effect"
	// NotHealed is a fault that is still active.
	NotHealed Code = "not_healed"
	// Denied is a call without the token, or from a browser.
	Denied Code = "denied"
	// Unavailable is a broker that has exited or is shutting down.
	Unavailable Code = "unavailable"
)

// Error is the failure of one request. The broker stays up.
type Error struct {
	Code    Code   `json:"code"`
	Message string `json:"error"`
}

func (e *Error) Error() string { return e.Message }

func failure(code Code, format string, args ...any) error {
	return &Error{code, fmt.Sprintf(format, args...)}
}

// Injection is the result of a fault that took effect.
type Injection struct {
	// Description says what is wrong: "kafka is killed".
	Description string `json:"description"`
	// Active is false for a one-shot fault.
	Active bool `json:"active"`
	// ProofMS is how long it took to apply and prove the fault.
	ProofMS int64 `json:"proof_ms"`
	// Values are those of the placeholders, if the fault has changed any.
	Values map[string]string `json:"values,omitempty"`

	// life is nil if the request was rejected before anything was applied.
	life *lifecycle.Injection
}

type activeFault struct {
	Request
	heal func() error
}

// excludes reports whether healing or undoing one of the two faults would also end the other.
func (f *activeFault) excludes(r Request) bool {
	if f.Node != r.Node && f.Node != "" && r.Node != "" {
		return false
	}
	// A broker that has exited because of its full disk can be restarted meanwhile.
	restarts := func(r row) bool { return r.restarts || r.scope == ofProcess && r.name != "fill-disk" }
	if row := r.row(); f.Fault != r.Fault || row.takesNode() {
		return f.Fault == r.Fault || restarts(f.row()) && restarts(row)
	}
	return f.text(0) == r.text(0) && f.Only == r.Only
}

// takeTurn waits until no other fault is being injected or healed.
func (b *Broker) takeTurn(ctx context.Context) (end func(), err error) {
	select {
	case b.turn <- struct{}{}:
		return func() { <-b.turn }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-b.Context().Done():
		return nil, context.Cause(b.Context())
	}
}

// Inject returns once a fault is proven. If ctx ends before that, the fault is undone.
func (b *Broker) Inject(ctx context.Context, r Request) (Injection, error) {
	if err := b.spec.Check(r); err != nil {
		return Injection{}, failure(Invalid, "%v", err)
	}
	end, err := b.takeTurn(ctx)
	if err != nil {
		return Injection{}, err
	}
	defer end()
	for _, f := range b.active {
		if f.excludes(r) {
			return Injection{}, failure(Conflict, "inject %s: %s is active; heal it first", r, f)
		}
	}
	var fault testenv.Fault
	if err := b.owner.run(func() {
		b.prepare(ctx, r)
		fault = r.row().fault(target{b.cluster, r, b.cluster.nodes[string(r.Node)]})
	}); err != nil {
		return Injection{}, failure(Invalid, "inject %s: %v", r, err)
	}
	life, began := b.held.Begin(fault), time.Now()
	within, _ := time.ParseDuration(r.Within) // Empty is zero.
	life.ProofLimit = cmp.Or(within, life.ProofLimit)
	heal := func() error { return life.Undo(b.env.Context()) }
	if err := life.Inject(b.env.Context(), ctx); err != nil {
		if unhealed := heal(); unhealed != nil {
			err = fmt.Errorf("%w; undo it: %w", err, unhealed)
		}
		return Injection{life: life}, failure(NoEffect, "%s did not take effect: %v", r, err)
	}
	result := Injection{Description: fault.Name, Active: life.IsActive(), ProofMS: time.Since(began).Milliseconds(), life: life}
	if result.Active {
		b.mu.Lock()
		b.active = append(b.active, &activeFault{r, heal})
		b.mu.Unlock()
	}
	if r.row().newSecrets {
		err = b.readValues()
		result.Values = b.Status().Values
	}
	return result, err
}

// prepare puts a relay in front of RocketMQ's proxy before the first fault that needs one. It is not there from the
// start, because it hides the faults of the proxy's process from clients.
func (b *Broker) prepare(ctx context.Context, r Request) {
	if r.row().scope != ofFrames || !isOfGRPC(b.spec, r) || b.intercepts {
		return
	}
	b.intercepts = true
	b.cluster.rocketMQ.Intercept()
	// Clients reconnect through the relay. An error means that none was connected.
	_ = b.held.Begin(b.cluster.rocketMQ.Proxy().CloseConnections()).Inject(b.env.Context(), ctx)
}

// Heal undoes the active faults that have the request's name, arguments and node, as far as it gives them, and returns them.
func (b *Broker) Heal(ctx context.Context, r Request) (healed []string, err error) {
	if r.Fault != "" && !r.IsKnown() {
		return nil, failure(Invalid, "%v", UnknownFault(r.Fault))
	}
	end, err := b.takeTurn(ctx)
	if err != nil {
		return nil, err
	}
	defer end()
	selected := slices.DeleteFunc(slices.Clone(b.active), func(f *activeFault) bool {
		return f.Fault != cmp.Or(r.Fault, f.Fault) || f.Node != cmp.Or(r.Node, f.Node) || f.Only != cmp.Or(r.Only, f.Only) ||
			len(r.Args) > len(f.Args) || !slices.Equal(r.Args, f.Args[:len(r.Args)])
	})
	if name := strings.TrimSpace(r.String()); len(selected) == 0 && name != "" {
		return nil, failure(Conflict, "heal %s: no such fault is active; the active faults are: %s", name, cmp.Or(strings.Join(b.Status().Active, ", "), "none"))
	}
	// They heal concurrently, because a node may need others for its quorum before it is ready.
	errs := make([]error, len(selected))
	var healing sync.WaitGroup
	for i, f := range selected {
		healing.Go(func() { errs[i] = f.heal() })
	}
	healing.Wait()
	b.mu.Lock()
	defer b.mu.Unlock()
	healed = []string{}
	for i, f := range selected {
		if errs[i] != nil {
			err = errors.Join(err, fmt.Errorf("heal %s: %w", f, errs[i]))
			continue
		}
		healed = append(healed, f.String())
		b.active = slices.DeleteFunc(b.active, func(other *activeFault) bool { return other == f })
	}
	if err != nil {
		return healed, failure(NotHealed, "%v", err)
	}
	return healed, nil
}
