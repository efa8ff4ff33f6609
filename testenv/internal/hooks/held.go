package hooks

import (
	"context"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
)

// Held is a *testenv.Env whose broker stays up for a user's own clients. None of its errors ends the Env.
// Fault is testenv.Fault, which this package cannot import.
type Held[Fault any] interface {
	// Interrupt ends the Env's context. Any goroutine may call it.
	Interrupt(cause error)
	// Ending returns why the Env has ended early, or "".
	Ending() string
	// StartTook returns the time from the launch of the nodes until they were ready.
	StartTook() time.Duration
	// LogDir returns the directory with the logs of the broker's nodes.
	LogDir() string
	// KeepEvidence copies the timeline and the nodes' logs and settings into a directory, also after a failed start.
	KeepEvidence(dir string) error
	// AddJVMFlags is called before the broker starts. The flags override those of the harness.
	AddJVMFlags(flags []string)
	// ListenOnIPv6 opens the broker's client addresses on ::1 too.
	ListenOnIPv6() error
	// Expose returns a stable address for a port that has no link. A zero number is any free port.
	Expose(node, port string, number int) (address string, err error)
	// AttachedIDs returns the IDs of the nodes that an attached broker has now.
	AttachedIDs() []int
	// Ready is the readiness probe of the broker.
	Ready(context.Context) error
	// Connected returns how many connections clients have made, without those of the harness.
	Connected() int64
	// Begin returns the life of a fault, which is not applied yet.
	Begin(Fault) *lifecycle.Injection
}

// Holder is the part of [Env] that [Hold] calls.
type Holder[Fault any] interface {
	Hold(runtime string, ports map[string]int) Held[Fault]
}

// Hold takes over a new *testenv.Env. Its broker runs in a runtime, unless that is empty, and its links have the
// port numbers that ports has for node/port, or for "0", "1" and so on if the broker is attached.
func Hold[Fault, Injected any](env interface {
	Context() context.Context
	Inject(Fault) Injected
}, runtime string, ports map[string]int) Held[Fault] {
	return Of(env).(Holder[Fault]).Hold(runtime, ports)
}
