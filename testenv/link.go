package testenv

import (
	"cmp"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// Link is a proxy in front of a real dependency of the service, such as its database. [Env.Link] returns one.
//
// Each of its faults takes effect, and the client has met it, once the link has seen it hit a connection. These faults
// leave the broker alone, so they excuse no loss, replay or reordering, and a [Case.Concurrent] case can inject them.
type Link struct {
	dependency *lease.Dependency
	judge      *judge.Judge
}

// Link opens a link to a running TCP server at address (host:port). Give [Link.Address] to the service in its place.
// name is for messages, such as "the database". The link does not interpret the traffic, so any protocol works, also
// with TLS, unless the server tells its clients to connect to another address.
//
// A service that reconnects without a pause during a fault fails the check retries/back-off.
func (e *Env) Link(name, address string) *Link {
	e.t.Helper()
	dependency, err := e.leases.LinkTo(cmp.Or(name, "the dependency"), address)
	e.endIf(err)
	e.services.AddOutput("the link to "+dependency.Name, &dependency.Valve)
	return &Link{dependency, e.judge}
}

// Address returns the host:port for the service, which is on 127.0.0.1. It works until the service has stopped.
func (l *Link) Address() string { return l.dependency.Link.Address() }

// fault returns a fault whose name is format, applied to the name of the dependency.
func (l *Link) fault(format string, steps fault.Steps) Fault {
	return Fault{Name: fmt.Sprintf(format, l.dependency.Name), ofClient: true, dependency: l.dependency}.with(steps)
}

// Cut returns the fault of a network that resets every connection to the dependency. It heals by letting new connections
// through.
func (l *Link) Cut() Fault { return l.fault("the link to %s is cut", l.dependency.Cut()) }

// ResetConnections returns a one-shot fault: the open connections are reset, and new ones are let through. If none is
// open, it waits for one.
func (l *Link) ResetConnections() Fault {
	return l.fault("the connections to %s are reset", l.dependency.ResetConnections())
}

// SilenceConnections returns the fault of a firewall that has forgotten the open connections: nothing arrives on them any
// more, but new ones work. It takes effect once the service uses such a connection. Like [Broker.SilenceConnections], it is
// [Fault.Lasting], so a service without a timeout stalls.
func (l *Link) SilenceConnections() Fault {
	f := l.fault("the connections to %s go silent", l.dependency.SilenceConnections())
	f.avoidable = true
	return f.Lasting()
}

// Latency returns the fault of a slow network: data in each direction arrives d later. d must be between 1 ms and a
// minute. Healing delivers the delayed data immediately.
func (l *Link) Latency(d time.Duration) Fault {
	f := l.fault("the link to %s adds "+d.String()+" of latency", l.dependency.Latency(d))
	f.slows = true
	return f
}

// LoseResponses returns a one-shot fault in which requests reach the dependency, and their responses do not arrive: the
// link drops the response and resets the connection. The service cannot know whether such a request was applied.
//
// The link cannot tell a commit from a ping, so it loses the next response, then the second one after that, then the third,
// and so on, whatever their connections. A handler that starts over thus loses each of its steps in turn. The fault ends
// after 20 losses, or later if the service has not finished a message of a numbered topic between them. Keep the service at
// work, as Feed does. After a minute the fault ends anyway, and the result says that it is incomplete; see [Env.Strict].
func (l *Link) LoseResponses() Fault {
	giveUp := func(why string) { l.judge.NotChecked(evidence.FaultMetCheck, why) }
	f := l.fault("responses of %s are lost", l.dependency.LoseResponses(l.judge.Handled, giveUp))
	f.BitesWithin = lease.LossLimit + 10*time.Second
	return f
}
