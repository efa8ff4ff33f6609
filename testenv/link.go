package testenv

import (
	"cmp"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Link is a proxy in front of a real dependency of the service, such as its database. [Env.Link] returns one.
//
// If the service consumes a numbered topic, [Link.Reject], [Link.LoseRequests], [Link.LoseResponses] and [Link.Cut] are aimed at
// a message. They hit the requests that contain its number, and the COMMIT of their transaction. If no request shows the number,
// as inside TLS, the message is given to the service alone, and every request counts as one of it.
//
// Each fault takes effect, and the client has met it, once the link has seen it hit. These faults leave the broker alone, so they
// excuse no loss, replay or reordering, and a [Case.Concurrent] case can inject them.
type Link struct {
	env        *Env
	dependency *lease.Dependency
}

// Link opens a link to a running TCP server at address (host:port). Give [Link.Address] to the service in its place.
// name is for messages, such as "the database". The link recognizes PostgreSQL, MySQL, Redis, HTTP and gRPC. Any other
// protocol works too, as does TLS, unless the server tells its clients to connect to another address.
//
// A service that reconnects without a pause during [Link.Cut] fails the check retries/back-off. If a check fails after the
// server has been down, the case ends as inconclusive, unless a [Fault] of the case's own has stopped the server.
func (e *Env) Link(name, address string) *Link {
	e.t.Helper()
	dependency, err := e.leases.LinkTo(cmp.Or(name, "the dependency"), address)
	e.endIf(err)
	e.services.AddStore(&dependency.Point)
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

// Cut returns the fault of a network that resets every connection to the dependency, beginning with the write of a message. It
// takes effect once a request or a dial has failed, and heals by letting new connections through.
func (l *Link) Cut() Fault { return l.env.cutLink(l.dependency, l.env.services.Topics) }

func (e *Env) cutLink(d *lease.Dependency, topics func() []service.Topic) Fault {
	f := Fault{Name: "the link to " + d.Name + " is cut", ofClient: true, isAimed: true}
	return f.with(service.Cut(d, topics, e.judge.Handled))
}

// AcceptAndClose is [Broker.AcceptAndClose] for the dependency. It takes effect once the service has lost a connection.
func (l *Link) AcceptAndClose() Fault {
	return l.fault("%s accepts connections and closes them", l.dependency.AcceptAndClose())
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

// Reject returns a one-shot fault in which the dependency returns an error for each request of a message in turn, and for its
// COMMIT. The connection keeps working, and the server's state agrees with the error, so a transaction is really aborted. The error
// is a deadlock of PostgreSQL or MySQL, OOM of Redis, 503, or Unavailable of gRPC. The last write then also gets a read-only
// error, 429 or ResourceExhausted.
//
// Each request is rejected for a new message, together with its retries in the next 1.5 s. [Fault.For] lengthens that time. The
// fault ends early once a message is lost, or if the service handles none for 75 s. Unless a check then fails, the case ends
// as inconclusive, as it does if the link cannot read the requests.
func (l *Link) Reject() Fault {
	s := l.series(nil)
	s.NeedsErrors = true
	s.Plan = aim.RejectEach
	f := l.env.seriesFault(l.dependency.Name+" rejects requests", s)
	f.isSeries = true
	return f
}

// LoseRequests is like [Link.Reject], but each request never reaches the dependency, and the link resets its connection. It
// works with any protocol.
func (l *Link) LoseRequests() Fault {
	return l.env.seriesFault("requests to "+l.dependency.Name+" are lost", l.series(aim.LoseRequests))
}

// LoseResponses is like [Link.LoseRequests], but each request reaches the dependency, and its response is lost once. The service
// cannot know whether such a request was applied, so a write that is not idempotent is stored twice.
func (l *Link) LoseResponses() Fault {
	return l.env.seriesFault("responses of "+l.dependency.Name+" are lost", l.series(aim.LoseResponses))
}

func (l *Link) series(plan aim.Plan) *service.Series {
	return &service.Series{
		Store: &l.dependency.Point, Topics: l.env.services.Topics, NotHit: l.dependency.NotHit,
		Plan: func(time.Duration) aim.Plan { return plan },
	}
}

// seriesFault completes a series, and returns its fault.
func (e *Env) seriesFault(name string, s *service.Series) Fault {
	var unfinished atomic.Pointer[string]
	e.judge.AtEnd(func() {
		e.t.Helper()
		if why := unfinished.Load(); why != nil {
			e.environmentf(evidence.FaultNotMet, "%s", *why)
		}
	})
	s.Excuse = e.programs.ResetBackoffs
	s.GiveUp = func(why string) {
		e.Note("%s", why)
		unfinished.Store(&why)
	}
	return Fault{Name: name, BitesWithin: time.Minute, ofClient: true, isAimed: true}.with(s.Steps())
}
