package testenv

import (
	"cmp"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Link is a proxy in front of a real dependency of the service, such as its database. [Env.Link] returns one.
//
// Each of its faults takes effect, and the client has met it, once the link has seen it hit a connection. These faults
// leave the broker alone, so they excuse no loss, replay or reordering, and a [Case.Concurrent] case can inject them.
type Link struct {
	env        *Env
	dependency *lease.Dependency
}

// Link opens a link to a running TCP server at address (host:port). Give [Link.Address] to the service in its place.
// name is for messages, such as "the database". The link does not interpret the traffic, so any protocol works, also
// with TLS, unless the server tells its clients to connect to another address.
//
// A service that reconnects without a pause during [Link.Cut] fails the check retries/back-off. If a check fails after the
// server has been down, the case ends with the verdict environment, unless a [Fault] of the case's own has stopped the server.
func (e *Env) Link(name, address string) *Link {
	e.t.Helper()
	dependency, err := e.leases.LinkTo(cmp.Or(name, "the dependency"), address)
	e.endIf(err)
	e.services.AddOutput("the link to "+dependency.Name, &dependency.Valve)
	if len(e.leases.Dependencies()) == 1 {
		e.judge.AddObstacle(e.judge.DescribeOutage)
	}
	return &Link{e, dependency}
}

// Address returns the host:port for the service, which is on 127.0.0.1. It works until the service has stopped.
func (l *Link) Address() string { return l.dependency.Link.Address() }

// fault returns a fault whose name is format, applied to the name of the dependency.
func (l *Link) fault(format string, steps fault.Steps) Fault {
	return Fault{Name: fmt.Sprintf(format, l.dependency.Name), ofClient: true}.with(steps)
}

// Cut returns the fault of a network that resets every connection to the dependency. It heals by letting new connections
// through.
func (l *Link) Cut() Fault {
	return l.fault("the link to %s is cut", l.dependency.Cut(l.env.judge.Handled))
}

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

// LoseRequests returns a one-shot fault in which each request of a transaction is lost in turn: it never reaches the
// dependency, and the link resets its connection. A service that ignores a failed COMMIT thus loses a message.
//
// The link cannot tell a commit from a ping, so it loses each kind of request once, and lets the service finish a message
// after each loss. It tells the kinds apart by their sizes and their order, so other traffic cannot use the series up. The
// fault ends once the service finishes messages without a further loss. Keep the service at work, as Feed does.
//
// The fault also ends after five minutes, or if the service finishes no message for a minute. Unless a check then fails, the
// case ends with the verdict environment.
func (l *Link) LoseRequests() Fault { return l.lose("requests to %s are lost", link.Up) }

// LoseResponses is like [Link.LoseRequests], but each request reaches the dependency, and its response is lost. The service
// cannot know whether such a request was applied, so a write that is not idempotent is stored twice.
func (l *Link) LoseResponses() Fault { return l.lose("responses of %s are lost", link.Down) }

func (l *Link) lose(format string, of link.Direction) Fault {
	e := l.env
	var unfinished atomic.Pointer[string]
	e.judge.AtEnd(func() {
		e.t.Helper()
		if why := unfinished.Load(); why != nil {
			e.environmentf(evidence.FaultNotMet, "%s", *why)
		}
	})
	f := l.fault(format, l.dependency.Lose(of, lease.Service{
		Work:   e.judge.Handled,
		Excuse: e.programs.ResetBackoffs,
		GiveUp: func(why string) {
			e.Note("%s", why)
			unfinished.Store(&why)
		},
	}))
	f.BitesWithin = lease.LossLimit + 10*time.Second
	return f
}
