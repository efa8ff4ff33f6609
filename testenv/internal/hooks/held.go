package hooks

import (
	"context"
	"time"
)

// Held is a *testenv.Env whose broker stays up for a user's own clients. None of its errors ends the Env.
type Held interface {
	// Interrupt ends the Env's context. Any goroutine may call it.
	Interrupt(cause error)
	// Ending returns why the Env has ended early, or "".
	Ending() string
	// StartTook returns the time from the launch of the nodes until they were ready.
	StartTook() time.Duration
	// LogDir returns the directory with the logs of the broker's nodes.
	LogDir() string
	// ListenOnIPv6 opens the broker's client addresses on ::1 too.
	ListenOnIPv6() error
	// Expose returns a stable address for a port that has no link. A zero number is any free port.
	Expose(node, port string, number int) (address string, err error)
	// Connected returns how many connections clients have made, without those of the harness.
	Connected() int64
	// Watch is called before a testenv.Fault is injected.
	Watch(fault any) *Effects
	// Inject applies a testenv.Fault and waits for its proof, which ctx and within limit. Zero is the fault's own limit.
	// After an error, the fault is undone. heal is nil for a fault that needs no healing.
	Inject(ctx context.Context, fault any, within time.Duration) (heal func() error, err error)
}

// Effects watches what one injection does to clients.
type Effects struct {
	// End is called before the fault is healed, or when a one-shot fault is over.
	End func()
	// Seen returns texts that continue "a client ...". It returns none if no client has met the fault.
	Seen func() []string
}

// Hold takes over a new *testenv.Env. Its broker runs in a runtime, unless that is empty, and its links have the
// port numbers that ports has for node/port.
var Hold func(env any, runtime string, ports map[string]int) Held
