package lease

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/order"
)

// Links returns the links of all leases.
func (s *Set) Links() (all []*link.Link) {
	for _, l := range s.leases {
		all = append(all, l.whole.linkList()...)
	}
	return all
}

func (s *Selection) linkList() (all []*link.Link) {
	for _, l := range s.allLinks() {
		all = append(all, l)
	}
	return all
}

// Meter reads the traffic of some leases. Any goroutine may use it.
type Meter struct{ leases []*Lease }

// Meter returns the meter of the leases that the set has now.
func (s *Set) Meter() Meter { return Meter{slices.Clone(s.leases)} }

// Traffic returns the times of the clients' latest activity on the links.
func (m Meter) Traffic() (latest link.Traffic) {
	for _, l := range m.leases {
		latest = latest.Plus(l.whole.Traffic())
	}
	return latest
}

// Traffic returns the times of the clients' latest activity on the selection's links.
func (s *Selection) Traffic() (latest link.Traffic) {
	for _, at := range s.allLinks() {
		latest = latest.Plus(at.Traffic())
	}
	return latest
}

// Bytes returns how many bytes the links have passed on, in both directions.
func (m Meter) Bytes() (sum int64) {
	for _, l := range m.leases {
		for _, at := range l.whole.allLinks() {
			counts := at.Counts()
			sum += counts.BytesUp + counts.BytesDown
		}
	}
	return sum
}

// Tally returns the tally of the clients' requests. It is nil under faultgate up.
func (s *Set) Tally() *tally.Tally { return s.o.Tally }

// Tap returns an inspector that counts requests in the tally, and then passes them to layers. at is the link, or nil if
// several links share the inspector. In a suite's case without a fault, it counts nothing, because such cases measure the
// memory allocations of their process.
func (s *Set) Tap(at *link.Link, decode tally.Decoder, layers link.Inspector) link.Inspector {
	if s.o.Case.OfSuite && s.o.Case.NoFault {
		return layers
	}
	if at != nil {
		node, _, _ := strings.Cut(at.Name(), "/")
		decode = decode.At(node).Of(s.instanceAt(at))
	}
	return s.o.Tally.Tap(decode, layers)
}

// ReadsTLS reports whether the links terminate TLS, so that the harness can read the requests to check a client's
// recovery. It returns false if configs contain TLS settings, because those settings are part of what the case tests.
func (s *Set) ReadsTLS(configs ...map[string]string) bool {
	return s.ReadsDefaultTLS(configs...) && !s.o.Case.Client.IsNone
}

// ReadsDefaultTLS is like [Set.ReadsTLS], for a broker whose clients use TLS by default. It can also be true in a case
// without a client under test, because the use of TLS does not mean that such a case is about TLS.
func (s *Set) ReadsDefaultTLS(configs ...map[string]string) bool {
	for _, config := range configs {
		for key := range config {
			name := strings.ToLower(key)
			if strings.Contains(name, "ssl") || strings.Contains(name, "tls") {
				return false
			}
		}
	}
	return s.o.Tally != nil && !s.o.Case.OfSuite
}

// Watch returns a function that reads the links' counters to measure the effect of a fault. It must be called before the
// fault is applied. hit selects the nodes that the fault targets, and may be nil.
func (s *Set) Watch(hit *Selection) func() lifecycle.Reading {
	return func() lifecycle.Reading {
		r := lifecycle.Reading{All: s.ClientCounts(), Traffic: s.Meter().Traffic(), Published: s.Tally().Sent(), At: time.Now()}
		r.Place = order.Next()
		for _, l := range s.Links() {
			r.Connections += l.Open()
		}
		r.Hit = r.All
		if hit != nil {
			r.Hit = hit.ClientCounts()
			r.BehindOthers = hit.isBehindOthers()
			_, r.Open = hit.ConnectionCounts()
		}
		return r
	}
}

// ClientCounts returns what clients have done on the links of all leases, without the harness's own connections.
func (s *Set) ClientCounts() (sum link.Clients) {
	for _, l := range s.leases {
		sum = sum.Plus(l.whole.ClientCounts())
	}
	return sum
}

// ClientCounts returns what clients have done on the links, without the harness's own connections.
func (s *Selection) ClientCounts() (sum link.Clients) {
	for _, l := range s.allLinks() {
		sum = sum.Plus(l.Clients())
	}
	return sum
}

// ConnectionCounts returns how many connections the links have accepted, including the harness's, and how many are
// open.
func (s *Selection) ConnectionCounts() (made, open int) {
	for _, l := range s.allLinks() {
		made += int(l.Counts().Accepted)
		open += l.Open()
	}
	return made, open
}

// BytesFromClients returns the number of bytes that clients have sent to these nodes. If it does not grow while a client
// sends, that client is connected elsewhere, and faults of these nodes do not affect it.
func (s *Selection) BytesFromClients() (n int64) {
	for _, l := range s.allLinks() {
		n += l.Counts().BytesUp
	}
	return n
}

// HeldSockets counts the sockets of this process that were connected to the links and are not closed, even if
// their connection has ended. It returns zero except on Linux.
func (s *Selection) HeldSockets() int { return link.Held(s.linkList()...) }

// OfferBypass notes that the holder has asked for addresses that bypass the links. Any goroutine may call it.
func (s *Set) OfferBypass() { s.offersBypass.Store(true) }

// SeemsBypassed reports whether the holder has asked for addresses that bypass the links, and no client has used the
// links.
func (s *Set) SeemsBypassed() bool {
	for _, l := range s.leases {
		for name, at := range l.whole.allLinks() {
			if l.sinceStart(name, at).Connected > 0 {
				return false
			}
		}
	}
	return s.offersBypass.Load()
}

// IsUnreachable reports whether there are clusters, and clients can connect to none of them.
func (s *Set) IsUnreachable() bool {
	return len(s.leases) > 0 && !slices.ContainsFunc(s.leases, func(l *Lease) bool { return l.whole.isReachable() })
}

// isReachable reports whether any link accepts connections. If the clients use gateways, only the gateways' links count.
func (s *Selection) isReachable() bool {
	usesGateways := s.hasGatewayClients()
	for name, l := range s.Present().links {
		if !l.Blocked() && (!usesGateways || slices.Contains(s.plan.Gateways, name)) {
			return true
		}
	}
	return len(s.links) == 0
}

func (s *Selection) hasGatewayClients() bool {
	for name, l := range s.whole.allLinks() {
		if slices.Contains(s.plan.Gateways, name) && s.sinceStart(name, l).Sent > 0 {
			return true
		}
	}
	return false
}

// isBehindOthers reports whether clients reach these nodes only through other nodes, as they reach a bookie, or
// a RocketMQ broker through its proxy.
func (s *Selection) isBehindOthers() bool {
	for name := range s.links {
		if slices.Contains(s.plan.Gateways, name) {
			return false
		}
	}
	return len(s.links) == 0 || s.hasGatewayClients()
}

// nodeRecognizer returns a function that reports whether the first request of a connection comes from a node of the
// cluster. Pulsar's brokers reach each other and themselves through the advertised links, and so do Kafka's before
// 0.10.2.
func (l *Lease) nodeRecognizer() func(first []byte) bool {
	switch version := []byte(l.plan.Version); {
	case l.shared:
	case l.plan.Name == "kafka" && l.plan.UsesLinks:
		return isRequestOfKafkaNode
	case l.plan.Name == "pulsar" && len(version) > 0 && !l.set.o.Case.Tested().IsProgram:
		// The Java client in a broker sends the broker's version. A program under test is excluded, because its client
		// may have the same version.
		return func(connect []byte) bool { return bytes.Contains(connect, version) }
	}
	return func([]byte) bool { return false }
}

func isRequestOfKafkaNode(request []byte) bool {
	const keyOffset, clientIDOffset = 4, 12
	if len(request) < clientIDOffset+2 {
		return false
	}
	key := kmsg.Key(binary.BigEndian.Uint16(request[keyOffset:]))
	if key != kmsg.Fetch && key != kmsg.ListOffsets {
		return kmsg.LeaderAndISR <= key && key <= kmsg.ControlledShutdown
	}
	clientIDLength := int16(binary.BigEndian.Uint16(request[clientIDOffset:])) // It is -1 if the client ID is null.
	body := clientIDOffset + 2 + max(0, int(clientIDLength))
	return body < len(request) && int8(request[body]) >= 0 // The replica ID of a consumer is -1.
}
