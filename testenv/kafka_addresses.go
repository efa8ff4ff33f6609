package testenv

import (
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/hostnames"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/transport"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/platform"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// otherAddresses are the addresses of a cluster that no broker advertises.
type otherAddresses struct {
	mu        sync.Mutex
	bootstrap *link.Link
	former    []*link.Link
}

// Bootstrap returns an address that stays valid when brokers move or are rotated, like a Kubernetes
// service. It forwards each connection to the next running broker, whose network faults apply.
// A dial to the address itself always succeeds, as one to a load balancer does.
func (k *Kafka) Bootstrap() string {
	k.holder.Helper()
	k.other.mu.Lock()
	defer k.other.mu.Unlock()
	if k.other.bootstrap == nil {
		network := transport.Of(k.control.Link(k.IDs()[0]).Address())
		l, err := link.ListenOn(network, "bootstrap", 0)
		if err != nil {
			k.holder.environmentf(evidence.NotStarted, "open a bootstrap address: %v", err)
		}
		k.holder.Scope.CloseAtEnd("the bootstrap address", func() { _ = l.Close() })
		var turn atomic.Int64
		l.Forward(func() (string, error) {
			running := k.control.Running()
			if len(running) == 0 {
				return "", errors.New("no broker is running")
			}
			next := int(turn.Add(1)-1) % len(running)
			return k.control.Link(running[next]).Address(), nil
		})
		k.other.bootstrap = l
	}
	return k.other.bootstrap.Address()
}

// MoveBrokers returns a one-shot fault: the brokers restart together at new addresses, with their IDs
// and data, like rescheduled pods. No ID means all brokers; then only [Kafka.Bootstrap] leads clients
// back. It takes effect once they advertise the new addresses and the old ones refuse connections.
// It needs Kafka 0.11.
func (k *Kafka) MoveBrokers(ids ...int) Fault {
	k.requireOwn("MoveBrokers")
	k.requireNoInstances("MoveBrokers")
	f := Fault{Name: "new addresses for " + brokerNames(ids) + k.nodes.Suffix(), ofBroker: true, BitesWithin: changeLimit}
	return f.gracefully().with(k.control.MoveBrokers(ids, k.keepFormer))
}

// keepFormer keeps a broker's former address reserved until the test ends.
func (k *Kafka) keepFormer(former *link.Link) {
	k.holder.Scope.CloseAtEnd("a former address", func() { _ = former.Close() })
	k.other.mu.Lock()
	defer k.other.mu.Unlock()
	k.other.former = append(k.other.former, former)
}

// Redirect returns the fault of a reused IP address or a wrong DNS record: connections to address are reset, and new
// ones reach another broker. address is [Kafka.Bootstrap], or a current or former address of a broker. to is a
// [Kafka.Node] of this or another cluster. Healing resets the connections again.
func (k *Kafka) Redirect(address string, to *Broker) Fault {
	k.holder.Helper()
	k.requireNoInstances("Redirect")
	from := k.linkAtAddress(address)
	if from == nil {
		k.holder.environmentf(evidence.BadScenario,
			"redirect %q: it is neither the bootstrap address nor a current or former address of a broker", address)
	}
	var targets []lease.LinkPort
	if to != nil {
		targets, _ = to.nodes.LinkPorts() // An error means that there is no link.
	}
	if len(targets) != 1 || targets[0].Link == from {
		k.holder.environmentf(evidence.BadScenario, "redirect %q: the target must be one other broker, such as Node(2)", address)
	}
	target := targets[0]
	name := address + " leads to " + to.nodes.Name() + " at " + target.Link.Address()
	return Fault{Name: name}.with(lease.Redirect(address, from, target))
}

func (k *Kafka) linkAtAddress(address string) *link.Link {
	k.other.mu.Lock()
	defer k.other.mu.Unlock()
	current := slices.Collect(maps.Values(k.nodes.Links()))
	for _, l := range slices.Concat(current, k.other.former, []*link.Link{k.other.bootstrap}) {
		if l != nil && (l.Address() == address || k.control.Topology.Advertised(l.Address()) == address) {
			return l
		}
	}
	return nil
}

// Resolver returns a resolver for the names of brokers that are started with [KafkaSpec.HostNames]. It works within the
// process, without a cache, and resolves other names only from the hosts file.
//
// Give it to the client's [net.Dialer]. For a client or wrapper that takes no dialer, set [net.DefaultResolver] to it
// in TestMain. That works for every client written in Go, such as franz-go, sarama and kafka-go. It does not work for
// confluent-kafka-go, whose librdkafka calls getaddrinfo, or for a client in another process.
func Resolver() *net.Resolver { return hostnames.Resolver() }

// MoveHosts returns a one-shot fault: the names of these brokers, or of all, resolve to new IP addresses, with the same
// ports, like those of rescheduled pods. Open connections are reset, and the brokers keep running. It takes effect once
// the old addresses refuse connections and a handshake by name succeeds. It needs [KafkaSpec.HostNames], and Linux:
// elsewhere the test ends as not run.
func (k *Kafka) MoveHosts(ids ...int) Fault {
	k.requireOwn("MoveHosts")
	k.holder.Helper()
	if !platform.Linux {
		k.holder.skip("a host can move only on Linux, which has loopback addresses besides 127.0.0.1")
	}
	f := Fault{Name: "new IP addresses for the names of " + brokerNames(ids), ofBroker: true}
	return f.with(k.control.MoveHosts(ids, k.keepFormer))
}

// FailLookups returns the fault of a DNS outage: the names of these brokers, or of all, do not resolve (NXDOMAIN). Open
// connections are reset, so that clients have to look the names up. It takes effect once a client's lookup has failed:
// [Fault.Then] can start a call of an idle client. It needs [KafkaSpec.HostNames].
func (k *Kafka) FailLookups(ids ...int) Fault {
	k.requireOwn("FailLookups")
	return Fault{Name: "the names of " + brokerNames(ids) + " do not resolve", ofBroker: true}.with(k.control.FailLookups(ids...))
}
