package lease

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/attached"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/dial"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/transport"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// CheckAttached validates the spec of an attached broker, and returns its canonical form.
func (s *Set) CheckAttached(name string, spec attached.Spec) (attached.Spec, error) {
	s.version = attached.Version
	s.Attr("broker", name)
	s.Attr("broker_version", attached.Version)
	s.Attr("runtime", attached.Version)
	spec, err := spec.Checked(name)
	if err == nil && transport.Of(spec.Addresses[0]) == transport.TCP {
		err = poll.RequireRealClock()
	}
	if err != nil {
		return spec, evidence.Environmentf(evidence.BadScenario, "attach to %s: %v", name, err)
	}
	return spec, nil
}

// Attach is like [Set.Start], but for a broker that is already running. Its lease does not come from the scheduler.
func (s *Set) Attach(spec attached.Spec, protocol attached.Protocol, p Plan) error {
	s.o.Helper()
	defer measure(&s.spent.Starting)()
	// The names of the nodes are not known yet, so fixed ports are given by position.
	var ports []int
	for i := range len(s.o.Ports) {
		ports = append(ports, s.o.Ports[strconv.Itoa(i)])
	}
	c, err := attached.Open(s.ctx(), spec, protocol, attached.Options{
		Ports:  ports,
		Limit:  s.o.Settings.Scaled(dial.Limit),
		Report: func(format string, args ...any) { s.Say("broker", format, args...) },
	})
	if err != nil {
		return evidence.Environmentf(evidence.NotStarted, "attach to %s: %v", p.Name, err)
	}
	p.Version = attached.Version
	p.Ready = c.Ready
	p.Handshakes = map[string]Handshake{protocol.Port: protocol.Handshake}
	whole := s.add(&Lease{plan: p, attached: c}).whole
	*whole = *whole.current()
	p.Bind(whole)
	s.Say("broker", "%s at %s is attached: %s", whole.name, strings.Join(spec.Addresses, ","), strings.Join(whole.nodeNames(), ", "))
	return nil
}

// IsAttached reports whether the broker was started by the user, not by the harness.
func (l *Lease) IsAttached() bool { return l.attached != nil }

// Attached returns the attached cluster, or nil if the harness started the broker.
func (l *Lease) Attached() *attached.Cluster { return l.attached }

// current returns the selection with its current nodes and links. They can change only in the selection of a whole
// attached cluster, which nodes may join at any time.
func (s *Selection) current() *Selection {
	if !s.IsAttached() || s != s.whole {
		return s
	}
	now := *s
	now.nodes = nil
	now.links = map[string]*link.Link{}
	for _, n := range s.attached.Nodes() {
		now.nodes = append(now.nodes, n.Process())
		now.links[n.Name()+"/"+s.attached.Protocol.Port] = n.Link
	}
	return &now
}

func (s *Selection) isMissing(node string) bool {
	if !s.IsAttached() {
		return s.state.isAbsent(node)
	}
	return slices.ContainsFunc(s.attached.Nodes(), func(n *attached.Node) bool { return n.Name() == node && n.HasLeft() })
}

// RefreshMembers asks an attached cluster which nodes it has, before a step that involves all of them.
func (l *Lease) RefreshMembers(ctx context.Context) {
	if l.IsAttached() {
		_ = l.attached.Ready(ctx) // If a node does not respond, the following step reports it.
	}
}

// CheckOwn returns an error if the broker is attached. method names the caller, which needs a broker that the harness
// started.
func (s *Selection) CheckOwn(method string) error {
	if !s.IsAttached() {
		return nil
	}
	return evidence.Environmentf(evidence.BadScenario,
		"%s needs a broker that the harness has started: %s is attached, so its settings, data and topology are left alone",
		method, s.name)
}

// CheckControl returns an error unless the selected nodes can be paused and, if stops is true, also stopped.
func (s *Selection) CheckControl(method string, stops bool) error {
	if !s.IsAttached() {
		return nil
	}
	if err := s.attached.CheckControl(s.set.ctx(), s.Present().nodeNames(), stops, s.Scaled(ReadyLimit)); err != nil {
		return evidence.Environmentf(evidence.BadScenario, "%s: %v", method, err)
	}
	return nil
}

const deleteLimit = 2 * kafka.TopicLimit

// detach leaves an attached broker running, deletes what the test has created on it, and closes the links.
func (l *Lease) detach() {
	o, name := l.set.o, l.whole.name
	o.Helper()
	defer l.attached.Close()
	o.Scope.Step("leave "+name+" running", ReadyLimit, func(ctx context.Context) error { return l.attached.Restore(ctx, ReadyLimit) })
	o.Scope.Step("delete what the test has created on "+name, l.Scaled(deleteLimit), l.attached.DeleteCreated)
}
