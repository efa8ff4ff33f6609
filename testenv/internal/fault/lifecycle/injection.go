package lifecycle

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/order"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/retries"
)

const healInterval = 200 * time.Millisecond

// Fault has the steps of a fault.
type Fault struct {
	Name string
	Traits
	// Apply runs once. Proof, which checks that the fault has taken effect, and Heal are retried until they succeed. Heal
	// is nil for a one-shot fault.
	Apply, Proof, Heal poll.Probe
	// Each limit bounds one of these steps.
	ApplyLimit, ProofLimit, HealLimit time.Duration
	// Read returns the clients' current counters. It is nil if no client is checked.
	Read func() Reading
	// Retries watches the clients' failed attempts until the fault ends. It is nil if their rate is not checked.
	Retries *retries.Watch
	// Effect returns the effect on the client that the fault itself has recorded, or "". It may be nil.
	Effect func() string
	// Met returns an error unless the case's own probe sees that the fault has affected the client. It may be nil.
	Met func() error
}

// Traits are what the rules need to know about a fault.
type Traits struct {
	// OfBroker says that the fault affects all clients of the broker, and OfLinks that it affects only connections or
	// frames.
	OfBroker, OfLinks bool
	// OfClient says that it affects only the service or its handler, and leaves the broker and the network alone.
	OfClient bool
	// Instance is the number of the one instance of the service whose links it affects, or zero. Instances is then how many
	// instances use that broker.
	Instance, Instances int
	// Joins is the consumer group in which the fault has a member that handles nothing, or "".
	Joins string
	// RestartsClient says that a new instance of the service replaces the running one.
	RestartsClient bool
	// AddsInstance says that a new instance of the service starts beside the running ones.
	AddsInstance bool
	// HitsNodes says that the links of certain nodes show its effect, and SparesNodes that there are other nodes.
	HitsNodes, SparesNodes bool
	// Freezes says that those nodes or the program stop responding, and Slows that the nodes respond slowly.
	Freezes, Slows bool
	// MayForget says that a broker may lose what it had only in memory, because its process exits or another broker takes
	// over.
	MayForget bool
	// Graceful says that the fault is planned maintenance, so a correct broker forgets nothing that it has confirmed.
	Graceful bool
	// CausesErrors says that an affected client gets an error response that the links can read.
	CausesErrors bool
	// Avoidable says that a correct client can work during the fault, because a new connection or a retry succeeds.
	Avoidable bool
	// Spent says that the fault affects one frame, and so does nothing more once it has taken effect.
	Spent bool
	// StartsCall says that applying the fault also starts a call of the client.
	StartsCall bool
	// Lasting says that the client is checked while the fault is active.
	Lasting bool
	// EndsUnhealed says that the clean-up need not heal the fault.
	EndsUnhealed bool
}

// Injection tracks one fault from injection to recovery. It is not safe for concurrent use.
type Injection struct {
	Fault
	Began time.Time
	// ProvenAt is zero until the fault has taken effect, and Ended until it is over.
	ProvenAt, Ended order.Place
	proven, healed  bool
	// row is the number of the row of a table that has injected the fault, or zero.
	row int
	// start and end are readings from before the fault and from its end. end is nil while the fault is active.
	start Reading
	end   *Reading
	// over is the reading from after the healing, or nil.
	over *Reading
	// proof is the reading from when the fault took effect.
	proof Reading
	// meeting is nil until it is final. Later effects belong to other faults.
	meeting *Meeting
	// awaited says that the client was given time to notice the fault.
	awaited bool
	// isMet says that Met has succeeded. Until then, metErrors has its first error, and its latest one if that differs.
	isMet     bool
	metErrors []string
}

// Begin returns a new injection with the [Reading] from before the fault. It does not apply the fault.
func Begin(f Fault) *Injection {
	i := &Injection{Fault: f, Began: time.Now(), healed: f.Heal == nil}
	if f.Read == nil {
		i.meeting = &Meeting{Met: true}
	} else {
		i.start = f.Read()
	}
	return i
}

// ProofError is the error of a fault that was applied, and then not seen to take effect.
type ProofError struct{ Err error }

func (e ProofError) Error() string { return e.Err.Error() }
func (e ProofError) Unwrap() error { return e.Err }

// Inject applies the fault and waits until Proof succeeds. ctx cancels both steps. proving cancels only the wait for
// Proof, so that a caller can give up without interrupting a restart, which would leave the broker down. After an error,
// the fault may be partly applied.
func (i *Injection) Inject(ctx, proving context.Context) error {
	if _, err := poll.Until(ctx, poll.Options{Budget: i.ApplyLimit}, poll.NoRetry(i.Apply)); err != nil {
		return err
	}
	proof, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stop := context.AfterFunc(proving, func() { cancel(context.Cause(proving)) })
	defer stop()
	if _, err := poll.Until(proof, poll.Options{Budget: i.ProofLimit}, i.Proof); err != nil {
		return ProofError{err}
	}
	return nil
}

// Undo heals the fault, if it needs that. Any goroutine may call it.
func (i *Injection) Undo(ctx context.Context) error {
	if i.Heal == nil {
		return nil
	}
	_, err := poll.Until(ctx, poll.Options{Budget: i.HealLimit, Every: healInterval}, i.Heal)
	return err
}

// NoteEnd takes the [Reading] at the fault's end. Call it before the fault is healed, or when a one-shot fault is over.
func (i *Injection) NoteEnd() {
	if i.Read != nil {
		i.end = new(i.Read())
	}
	if i.Retries != nil {
		i.Retries.Stop()
	}
}

// IsOpaque reports whether the harness does not know what the fault does. Such a fault is the case's own, or changes what a
// cluster stores.
func (f Fault) IsOpaque() bool {
	hasKnownTarget := f.OfLinks || f.OfClient || f.HitsNodes
	hasKnownEffect := f.CausesErrors || f.Effect != nil
	return !hasKnownTarget && !hasKnownEffect
}

// PausesClient reports whether the fault freezes a program.
func (f Fault) PausesClient() bool { return f.OfClient && f.Freezes }

// IsActive reports whether the fault still has to be healed.
func (i *Injection) IsActive() bool { return !i.healed }

// LeftActive returns the reason why a check is impossible under this active fault, with the remedy.
func (i *Injection) LeftActive() string {
	reason := fmt.Sprintf("the fault %q is still active, and may keep any client from working: "+
		"give it a duration with For, or heal it before the last check", i.Name)
	if i.Lasting {
		return reason
	}
	return reason + "; if the client has to work during the fault, make it Lasting"
}

// Observe returns what has been observed since the fault began.
func (i *Injection) Observe() Observation {
	return Observation{Traits: i.Traits, Start: i.start, Proven: i.proof, End: i.end, Over: i.over, Now: i.Read()}
}

// Meeting returns what the fault has done to the client so far.
func (i *Injection) Meeting() Meeting {
	if i.meeting != nil {
		return *i.meeting
	}
	o := i.Observe()
	if i.Effect != nil {
		o.Effect = i.Effect()
	}
	m := o.Meeting()
	switch {
	case len(m.Effects) > 0 || i.Met == nil:
	case i.callMet():
		m.Met = true
		m.Effects = []string{"was affected by it, as the fault's own test of that shows"}
	case !m.Visible:
		m.Visible = true
		m.Advice = fmt.Sprintf("the fault's function Met, which looks for its effect, has not succeeded either (%s), "+
			"so make the client use what the fault is about", strings.Join(i.metErrors, "; later: "))
	default:
		m.Advice += fmt.Sprintf("; its function Met has not succeeded either (%s)", strings.Join(i.metErrors, "; later: "))
	}
	return m
}

// AskMet calls the case's own probe, unless the client is known to have met the fault. Call it before the fault is healed,
// which may remove the traces of its effect.
func (i *Injection) AskMet() {
	if i.Met != nil {
		i.Meeting()
	}
}

// callMet reports whether the case's own probe has succeeded, now or earlier.
func (i *Injection) callMet() bool {
	if i.isMet {
		return true
	}
	err := i.Met()
	i.isMet = err == nil
	if err != nil {
		i.metErrors = slices.Compact(append(i.metErrors[:min(len(i.metErrors), 1)], err.Error()))
	}
	return i.isMet
}

// Settle makes the [Meeting] final, so that later effects do not count for this fault.
func (i *Injection) Settle() { i.meeting = new(i.Meeting()) }

// BeginAwaiting reports whether the client should still get time to notice the fault. It returns true at most once.
func (i *Injection) BeginAwaiting() bool {
	owed := i.meeting == nil && !i.awaited
	i.awaited = true
	return owed
}
