package testenv

import (
	"context"
	"io"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/busy"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

const (
	// startLimit is the budget of a busy client's start. Before the first fault, a wait gets three times as much.
	startLimit = 15 * time.Second
	// usualOutage is how long Survives leaves a fault active after the client has met it.
	usualOutage = 2 * time.Second
	// idleFor is how long the client is idle before the fault of an idle round.
	idleFor = 500 * time.Millisecond
)

// BusyClient is a client that the harness calls again and again until the test ends. [Env.Busy] returns one.
type BusyClient struct {
	env    *Env
	client *busy.Client
	// rounds is zero for the default.
	rounds int
}

// Closer returns an [io.Closer] for a client whose Close returns nothing, or has another name:
//
//	testenv.Closer(client.Close)
func Closer[F func() | func() error](closeClient F) io.Closer {
	if plain, is := any(closeClient).(func()); is {
		return closerFunc(func() error { plain(); return nil })
	}
	return closerFunc(any(closeClient).(func() error))
}

type closerFunc func() error

func (f closerFunc) Close() error { return f() }

// Busy opens the client under test, and keeps it in use until the test ends. open returns one call of a new client,
// such as a send, and what closes that client, which may be nil. It is tried again if it returns an error.
//
// The harness makes one call after another, 20 ms apart, and Busy returns once they succeed steadily. A call's
// context has no deadline, so a call that blocks forever is a stall: add the timeout that your service has. After a
// failure, the harness closes the client and calls open again, and that fresh client is the witness.
// [BusyClient.Witness] or a later [Env.Witness] replaces it.
//
// From then on, the client has to meet each fault, as in an [Incident]. It also has to work again after the last one,
// even if the case never calls its Survives or Recovers.
func (e *Env) Busy(open func() (call Probe, client io.Closer, err error)) *BusyClient {
	e.t.Helper()
	if open == nil {
		e.endUnproven(evidence.BadScenario, "Busy needs a function that opens the client")
	}
	c := &BusyClient{env: e, client: e.busy.Add(open)}
	e.faults.Strict = true
	c.takeWitness()
	e.Named("client/starts").Within("the client works before the fault", startLimit, c.client.Starts)
	c.client.SetBaseline()
	e.judge.AtEnd(c.requireWorkAtEnd)
	return c
}

// Witness replaces the constructor of the fresh client. It is for a bug that a fresh client with the same settings
// would have too, so that nobody would be blamed. claim says what differs: "a producer of the other proxy sends".
func (c *BusyClient) Witness(claim string, open func() (call Probe, client io.Closer, err error)) {
	c.env.t.Helper()
	if open == nil {
		c.env.endUnproven(evidence.BadScenario, "Witness needs a function that opens a client")
	}
	c.client.SetWitness(claim, open)
}

// takeWitness makes this client's witness that of the next wait, unless the case has registered its own.
func (c *BusyClient) takeWitness() { c.env.judge.OfferWitness(c.client.Witness()) }

// Rounds returns the same client, for which [BusyClient.Survives] injects its faults n times. The client is busy
// in the odd rounds and idle in the even ones. Use many rounds for a race, and one for a fault that takes long.
func (c *BusyClient) Rounds(n int) *BusyClient {
	c.env.t.Helper()
	if n < 1 {
		c.env.endUnproven(evidence.BadScenario, "Rounds(%d): the number must be at least 1", n)
	}
	repeated := *c
	repeated.rounds = n
	return &repeated
}

// Survives injects one fault after another, and requires after each that the client [BusyClient.Recovers] within
// the budget. A fault that needs healing is healed two seconds after the client has met it, unless it is
// [Fault.Lasting] or has a duration from [Fault.For].
//
// Some bugs need a call in progress, and others an idle connection. So if all faults are those of the network, of
// frames or of processes, a second round follows, in which the calls pause until the fault is over or its proof
// needs them. [BusyClient.Rounds] changes the number of rounds.
func (c *BusyClient) Survives(budget time.Duration, faults ...Fault) {
	e := c.env
	e.t.Helper()
	if len(faults) == 0 {
		e.endUnproven(evidence.BadScenario, "Survives needs a fault; after a fault that you inject yourself, call Recovers")
	}
	rounds := c.rounds
	switch {
	case rounds > 1 && slices.ContainsFunc(faults, func(f Fault) bool { return f.lasting }):
		e.endUnproven(evidence.BadScenario, "Rounds(%d): a lasting fault cannot be repeated", rounds)
	case rounds > 0:
	case slices.ContainsFunc(faults, func(f Fault) bool { return !f.isRepeatable() }):
		rounds = 1
	default:
		rounds = 2
	}
	for round := 1; round <= rounds; round++ {
		idle := round%2 == 0
		if rounds > 1 {
			e.Note("round %d of %d: the client is %s", round, rounds, map[bool]string{false: "busy", true: "idle"}[idle])
		}
		for _, f := range faults {
			if c.hasFailed() {
				return
			}
			c.undergo(f, idle)
			c.Recovers(budget)
		}
	}
}

// hasFailed reports whether the witness has replaced the client. The case may continue after a listed failure.
func (c *BusyClient) hasFailed() bool { return c.client.Witness().WasAsked() }

// undergo injects a fault, and heals it if it needs that.
func (c *BusyClient) undergo(f Fault, idle bool) {
	e := c.env
	e.t.Helper()
	if idle {
		c.client.SetPaused(true)
		defer c.client.SetPaused(false)
		// A call that waits for a message may not return, and the client is then as idle as it gets.
		_, _ = poll.Until(e.Context(), poll.Options{Budget: e.settings.Scaled(busy.SteadyFor)}, c.client.Returned)
		e.scope.Pause(idleFor)
		f.Bites = c.resumingAfterFailure(f.Bites)
	}
	injected := e.Inject(f)
	if idle {
		injected.life.BeginAwaiting() // An idle client may never notice the fault.
	}
	if injected.life.IsActive() && !f.lasting {
		e.judge.AwaitMeeting()
		injected.Last(usualOutage)
		injected.Heal()
	}
}

// resumingAfterFailure returns a proof that ends the client's pause if it fails, since it may need a request.
func (c *BusyClient) resumingAfterFailure(proof Probe) Probe {
	if proof == nil {
		return nil
	}
	return func(ctx context.Context) error {
		err := proof(ctx)
		if err != nil {
			c.client.SetPaused(false)
		}
		return err
	}
}

// NeverFailed checks that no call has failed since [Env.Busy] returned. It is for a client that has to hide a fault
// from its callers.
func (c *BusyClient) NeverFailed() {
	c.env.t.Helper()
	if !c.hasFailed() {
		c.takeWitness()
		c.env.Named("client/never-fails").Check("no call fails", c.client.NeverFailed)
	}
}
