package testenv

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// Fault describes a failure to inject: how to apply it, how to verify that it took effect, and how to undo it. A
// one-shot fault is a single event, such as a restart, and needs no undoing.
type Fault struct {
	// Name says what is wrong while it lasts: "the backlog quota is exceeded".
	Name string
	// Apply injects the fault.
	Apply func(ctx context.Context) error
	// Bites verifies the fault: it succeeds once the fault has taken effect. It is required, and must be able to fail.
	// After a connection, admin call or context error, the report says that the verification could not run; any other
	// error means that the fault had no effect.
	Bites Probe
	// BitesWithin is the time limit of Apply and, separately, of Bites. Zero means 30 s.
	BitesWithin time.Duration
	// Heal undoes the fault; nil means that it needs no undoing. Heal is retried for up to three and a half minutes,
	// because a broker that has just restarted may reject an administrative call at first.
	Heal func(ctx context.Context) error
	// Met succeeds once the fault has affected the client under test. Set it only if the effect does not show in the
	// client's traffic, as with a new partition. With nil, the client counts as affected once it loses a connection,
	// has to wait, or gets an error response. A case whose client is not affected ends as inconclusive.
	// Met is asked before the fault is healed, and again later if it fails. The functions of t.Cleanup that precede
	// [Env.Inject] run after its last call.
	Met Probe

	// hits selects the nodes whose links show the fault's effect on clients. It is nil for other faults.
	hits *Broker
	// freezes says that the nodes in hits stop responding, and keep their connections.
	freezes bool
	// slows says that the nodes in hits respond, but slowly.
	slows bool
	// hidesDials says that the links cannot see a dial that still waits when the fault is healed.
	hidesDials bool
	// joins is the consumer group in which the fault has a member that handles nothing, or "".
	joins string
	// causesErrors says that a client which meets the fault gets an error response, and that the links can read it.
	causesErrors bool
	// ofAccess says that the fault changes Kafka's permissions or secrets, so that its only error responses are denials.
	ofAccess bool
	// effect, if it is not nil, returns the fault's own record of how it affected the client, or "".
	effect func() string
	// duration is set by For. Zero means that Inject does not heal the fault.
	duration time.Duration
	// isSeries says that duration applies to each of several strikes within Apply.
	isSeries bool
	// isAimed says that Apply waits for messages to reach the service's output, and limits those waits itself.
	isAimed bool
	// harms says that the broker no longer matches its spec, even after the fault is healed.
	harms bool
	// ofBroker says that the fault hits all clients of the broker, including other tests.
	ofBroker bool
	// graceful says that the fault is planned maintenance, so a correct broker forgets nothing that it has confirmed.
	graceful bool
	// ofLinks says that the fault hits only connections or frames, and so moves no leader.
	ofLinks bool
	// ofClient says that the fault hits only the service or its handler, and leaves the broker and the network alone.
	ofClient bool
	// restartsClient says that a new instance of the service replaces the running one.
	restartsClient bool
	// addsInstance says that a new instance of the service starts beside the running ones.
	addsInstance bool
	// followUps are the functions passed to Then. If tests share a fault that only one of them applies, the others
	// still call theirs.
	followUps []func(ctx context.Context) error
	// avoidable says that a new connection or a retry succeeds while the fault is active.
	avoidable bool
	// spent says that the fault affects one frame, and does not hold it back.
	spent bool
	// needsRequest says that the fault takes effect only when a client sends a request.
	needsRequest bool
	// lasting is set by Lasting.
	lasting bool
	// endsUnhealed says that the clean-up need not heal the fault: a killed broker would be started only to be stopped.
	endsUnhealed bool
}

// Then returns a copy of the fault that calls start after Apply and before Bites. Use it to make the client call that a
// fault of the network or of single requests should hit. start must not wait for anything that the fault blocks, so run
// a blocking call with [Env.Go]. With a fault of the network or of single requests, the test ends as
// inconclusive if start takes longer than the budget of the next [Env.Recovers], because start may have hidden a stall.
func (f Fault) Then(start func(ctx context.Context) error) Fault {
	apply := f.Apply
	if apply == nil || start == nil {
		return f
	}
	timed := func(ctx context.Context) error {
		if timer, is := ctx.Value(followUpTimerKey{}).(*followUpTimer); is {
			defer timer.start()()
		}
		return start(ctx)
	}
	f.Apply = poll.InOrder(apply, timed)
	f.followUps = append(slices.Clip(f.followUps), start)
	return f
}

type followUpTimerKey struct{}

// followUpTimer times the functions passed to Then during one injection.
type followUpTimer struct{ running, total atomic.Int64 }

func (t *followUpTimer) start() (stop func()) {
	began := time.Now()
	t.running.Add(1)
	return func() {
		t.total.Add(int64(poll.Since(began)))
		t.running.Add(-1)
	}
}

// Lasting returns a copy of the fault that stays active until the cleanup heals it, so other brokers or the client have
// to compensate for it. The clock of [Env.Recovers] starts at the injection, and clients have to recover while the
// fault is active.
func (f Fault) Lasting() Fault {
	f.lasting = f.Heal != nil
	f.duration = 0
	return f
}

// For returns the fault with a duration: [Env.Inject] keeps it active for d after it has taken effect, heals it, and
// only then returns. BROKERFAULT_SCALE does not change the duration.
func (f Fault) For(d time.Duration) Fault {
	f.duration = d
	f.lasting = false
	return f
}

// isRepeatable reports whether the fault is known to be injectable again after it has ended.
func (f Fault) isRepeatable() bool { return (f.ofLinks || f.hits != nil) && !f.lasting && !f.harms }

func (f Fault) budget() time.Duration { return cmp.Or(f.BitesWithin, 30*time.Second) }

// stepsOf converts a fault for package lifecycle, leaving Read unset.
func (h *holder) stepsOf(f Fault) lifecycle.Fault {
	limit := h.Settings.Scaled(f.budget())
	hitsNodes := f.hits != nil
	sparesNodes := hitsNodes && f.hits.nodes != f.hits.nodes.Whole()
	steps := lifecycle.Fault{
		Name: f.Name, Apply: f.Apply, Proof: f.Bites, Heal: f.Heal, Effect: f.effect,
		ApplyLimit: limit, ProofLimit: limit, HealLimit: h.Settings.Scaled(lease.HealLimit),
		OfBroker: f.ofBroker, OfLinks: f.ofLinks, OfClient: f.ofClient, RestartsClient: f.restartsClient,
		MayForget: f.ofBroker && f.hits.selection().MayForget(f.freezes),
		Graceful:  f.graceful && (!hitsNodes || f.hits.nodes.Serves()),
		HitsNodes: hitsNodes, SparesNodes: sparesNodes, Joins: f.joins, AddsInstance: f.addsInstance,
		Freezes: f.freezes, Slows: f.slows, CausesErrors: f.causesErrors, Avoidable: f.avoidable, Spent: f.spent,
		StartsCall: len(f.followUps) > 0, Lasting: f.lasting, EndsUnhealed: f.endsUnhealed,
	}
	if f.isAimed {
		steps.ApplyLimit = max(limit, h.Settings.Scaled(time.Duration(waits.Aim)))
	}
	if hitsNodes && f.hits.nodes.Instance() > 0 {
		steps.Instance = f.hits.nodes.Instance()
		steps.Instances = f.hits.nodes.CountInstances()
	}
	if f.Met != nil {
		steps.Met = func() error {
			options := poll.Options{Budget: h.Settings.Scaled(5 * time.Second)}
			_, err := poll.Until(context.WithoutCancel(h.Scope.Context()), options, NoRetry(f.Met))
			return err
		}
	}
	return steps
}

func (f Fault) gracefully() Fault {
	f.graceful = true
	return f
}

func (f Fault) with(s fault.Steps) Fault {
	f.Apply = s.Apply
	f.Bites = s.Proof
	f.Heal = s.Heal
	f.effect = s.Effect
	f.needsRequest = s.NeedsRequest
	return f
}

// describeFrames names the requests of a type or their responses. nth selects one frame, and zero selects all.
func describeFrames(request string, responses bool, nth int) string {
	switch {
	case responses && nth > 0:
		return fmt.Sprintf("response %d to %s", nth, request)
	case responses:
		return "responses to " + request
	case nth > 0:
		return fmt.Sprintf("%s request %d", request, nth)
	}
	return request + " requests"
}

// frameName returns the name of a frame fault. nth selects one frame, and zero selects all. become says what happens to
// the frames, such as "held" or "dropped".
func frameName(frames fmt.Stringer, nth int, become string) string {
	if nth > 0 {
		return frames.String() + " is " + become
	}
	return frames.String() + " are " + become
}

func failedWith(code string, responses bool) string {
	if responses {
		return "replaced with " + code
	}
	return "rejected with " + code
}
