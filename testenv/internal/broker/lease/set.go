// Package lease holds running clusters for a test, or for faultgate up: their start, nodes, links, sharing and stop.
//
// The test or command is called the holder. A [Set] contains one holder's clusters, a [Lease] is its use of one
// cluster, and a [Selection] is all or some nodes of a lease. A [Plan] says how to start and probe a cluster. Clients
// reach each node through a TCP proxy, a [link.Link]. The package never ends a test. It returns errors, which are of
// type [evidence.EnvironmentError] if no verdict is possible, and reports its progress through a callback.
package lease

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/attached"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/client/subject"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/scope"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Event is a progress message.
type Event struct {
	// Kind is the kind of timeline entry, such as "broker" or "prepare".
	Kind, Text string
	// Wait is set if the event begins or ends a wait.
	Wait *evidence.Wait
	// Routine means that the event is only for the timeline.
	Routine bool
	// Attr is set in place of Kind if Text is the value of an attribute, such as "broker_version".
	Attr string
}

// Options describe the holder of a [Set].
type Options struct {
	// Name is the test's name.
	Name     string
	Case     *subject.Case
	Settings *settings.Settings
	// Scope is cancelled with an [ExitError] if a node exits unexpectedly.
	Scope *scope.Scope
	// Progress may be called on any goroutine.
	Progress func(Event)
	// Helper is the Helper method of the test, so that its log shows the line that has caused an event.
	Helper func()
	// Ports holds fixed port numbers for some links, keyed by node/port, or by "0", "1" and so on for an attached broker.
	Ports map[string]int
	// Tally counts the clients' requests. It is nil unless the holder is a test.
	Tally *tally.Tally
}

// Set holds one holder's leases, in start order.
type Set struct {
	o      Options
	leases []*Lease
	// dependencies are the links to servers that are not brokers.
	dependencies []*Dependency
	// runtime and version describe the latest cluster.
	runtime, version string
	// harmed means that a cluster no longer matches its spec, so no other test may reuse it.
	harmed bool
	// offersBypass means that the holder has asked for addresses that bypass the links.
	offersBypass atomic.Bool
	relaunch     func(name string, l *broker.Launch)
	clients      observed.Clients
	linkFaults   linkFaults
	forced       forcedStops
	spent        Spent
}

// Spent is the time spent on starting clusters.
type Spent struct {
	// Preparing covers downloads, images and class archives. Queueing covers the wait for other tests.
	Preparing, Queueing, Starting time.Duration
}

// NewSet returns a set without leases. The holder has to call [Set.Stop].
func NewSet(o Options) *Set {
	return &Set{o: o, linkFaults: linkFaults{active: map[activeFault]bool{}}}
}

// All returns the leases.
func (s *Set) All() []*Lease { return s.leases }

// DependencyAt returns the name of the dependency whose link has an address, or "".
func (s *Set) DependencyAt(address string) string {
	for _, d := range s.dependencies {
		if d.Link.Address() == address {
			return d.Name
		}
	}
	return ""
}

// Scaled applies BROKERFAULT_SCALE to a duration.
func (s *Set) Scaled(d time.Duration) time.Duration { return s.o.Settings.Scaled(d) }

// Runtime returns the name of the runtime, or "" if no cluster was started.
func (s *Set) Runtime() string { return s.runtime }

// Version returns the release of the latest cluster, or "".
func (s *Set) Version() string { return s.version }

// Spent returns the time spent on starting clusters.
func (s *Set) Spent() Spent { return s.spent }

// Observed returns the client settings that the links have observed.
func (s *Set) Observed() *observed.Clients { return &s.clients }

// Relaunch changes how the nodes of later clusters are launched.
func (s *Set) Relaunch(change func(name string, l *broker.Launch)) { s.relaunch = change }

// MarkHarmed keeps the clusters from being reused.
func (s *Set) MarkHarmed() { s.harmed = true }

// Say reports an event that the holder shows to the user.
func (s *Set) Say(kind, format string, args ...any) {
	s.o.Helper()
	s.o.Progress(Event{Kind: kind, Text: fmt.Sprintf(format, args...)})
}

// Attr reports an attribute.
func (s *Set) Attr(key, value string) { s.o.Progress(Event{Attr: key, Text: value}) }

func (s *Set) trace(format string, args ...any) {
	s.o.Progress(Event{Kind: "broker", Text: fmt.Sprintf(format, args...), Routine: true})
}

func (s *Set) prepares(format string, args ...any) { s.Say("prepare", format, args...) }

func (s *Set) ctx() context.Context { return s.o.Scope.Context() }

func measure(total *time.Duration) (done func()) {
	began := time.Now()
	return func() { *total += time.Since(began) }
}

// Standstill describes what a cluster cannot do while a fault is active on some of its nodes. It returns "" if nothing is
// blocked.
func (s *Set) Standstill() string {
	for _, l := range s.leases {
		if l.plan.Standstill == nil {
			continue
		}
		if why := l.plan.Standstill(); why != "" {
			return why
		}
	}
	return ""
}

// Ready returns an error unless all clusters are ready.
func (s *Set) Ready(ctx context.Context) error {
	for _, l := range s.leases {
		if err := l.plan.Ready(ctx); err != nil {
			return err
		}
	}
	return nil
}

// Lease is one holder's use of a cluster.
type Lease struct {
	*cluster

	set  *Set
	plan Plan
	// grant is the scheduler's lease, or nil if the cluster does not come from the scheduler.
	grant *scheduler.Lease
	// attached is the broker that the user started, or nil. If it is set, the embedded cluster holds only state.
	attached *attached.Cluster
	// shared means that other tests use the cluster concurrently, so the test has private links.
	shared bool
	// inCohort means that those tests also share their process faults.
	inCohort bool
	// active means that the cluster has become ready. It is false for an attached cluster.
	active bool
	// whole selects all nodes of the cluster, and holds the links through which the test reaches them.
	whole *Selection
	// instances are the further sets of links that the holder has opened.
	instances atomic.Pointer[[]*Selection]
	// logFrom holds the length of each node's log at the start of the lease, and logReady when its cluster was ready.
	logFrom, logReady map[string]int64
	// clientsAtStart holds the counts that earlier tests have left on each link.
	clientsAtStart map[string]link.Clients
	suffix         string
}

func (s *Set) add(l *Lease) *Lease {
	l.set = s
	l.cluster = newCluster(l.plan)
	isSameBroker := func(other *Lease) bool { return other.plan.Name == l.plan.Name }
	if earlier := seq.Count(s.leases, isSameBroker); earlier > 0 {
		l.suffix = fmt.Sprintf(" (cluster %d)", earlier+1)
	}
	l.whole = &Selection{Lease: l, name: l.plan.Name + l.suffix, links: map[string]*link.Link{}}
	s.leases = append(s.leases, l)
	return l
}

// Adopt adds running nodes without a scheduler, and closes them at the end. The harness's tests use it for fakes.
func (s *Set) Adopt(runtime string, p Plan, nodes ...runtime.Node) *Selection {
	l := s.add(&Lease{plan: p, active: true})
	s.runtime = runtime
	l.members = nodes
	l.whole.nodes = nodes
	l.whole.links = l.advertised
	l.state.join(s)
	return l.whole
}

// Whole returns the selection of all nodes.
func (l *Lease) Whole() *Selection { return l.whole }

// Plan returns the plan that the cluster was first started from.
func (l *Lease) Plan() *Plan { return &l.plan }

// Suffix returns the text that distinguishes a holder's clusters of one kind, such as " (cluster 2)". It is empty for the
// first.
func (l *Lease) Suffix() string { return l.suffix }

// IsShared reports whether other tests use the cluster concurrently, so that the lease has private links.
func (l *Lease) IsShared() bool { return l.shared }

// Secrets returns the nodes' credentials and certificates, which may come from another test's plan.
func (l *Lease) Secrets() any { return l.secrets }

// RejectionRepeats is how many times a client must send an unsupported request before it counts as unable to choose
// another version.
const RejectionRepeats = 3

// Rejection describes a request that the broker does not support, and that clients have sent at least the given number of
// times. It returns "" if there is none.
func (l *Lease) Rejection(ctx context.Context, times int) string {
	isRunning := l.active || l.IsAttached()
	if l.plan.Rejection == nil || !isRunning {
		return ""
	}
	return l.plan.Rejection(ctx, times)
}

// Context returns the holder's context.
func (l *Lease) Context() context.Context { return l.set.ctx() }

// Scaled multiplies d by BROKERFAULT_SCALE.
func (l *Lease) Scaled(d time.Duration) time.Duration { return l.set.o.Settings.Scaled(d) }
