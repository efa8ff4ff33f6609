package testenv

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/network/hostnames"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/system/platform"
)

// Resolver returns a resolver for the names of brokers that are started with [KafkaSpec.HostNames]. It works within
// the process, without a cache, and knows nothing else but the hosts file.
//
// Give it to the client's [net.Dialer]. For a client or wrapper that takes no dialer, set [net.DefaultResolver] to it
// in TestMain. That reaches every client written in Go, such as franz-go, sarama and kafka-go. It cannot reach
// confluent-kafka-go, whose librdkafka calls getaddrinfo, nor a client in another process.
func Resolver() *net.Resolver { return hostnames.Resolver() }

// publishNames makes the names of the brokers resolve until the test's clients are closed.
func (k *Kafka) publishNames() {
	k.hosts = new(sync.Map)
	for _, l := range k.links {
		h := hostnames.Add(l.Address)
		k.hosts.Store(l, h)
		k.env.CloseAtEnd("a host name", h.Remove)
	}
}

// namedLinks returns the links of these brokers, or of all, which must be running and have names.
func (k *Kafka) namedLinks(ids []int) ([]*link.Link, error) {
	if !k.topology.HostNames {
		return nil, errors.New("the brokers have no names: set KafkaSpec.HostNames")
	}
	if len(ids) == 0 {
		ids = k.IDs()
	}
	if err := k.checkRunning(ids...); err != nil {
		return nil, err
	}
	return slices.Collect(maps.Values(k.nodesOf(ids...).links)), nil
}

// MoveHosts returns a one-shot fault: the names of these brokers, or of all, resolve to new IP addresses, with the same
// ports, like those of rescheduled pods. Open connections are reset, and the brokers keep running. It takes effect once
// the old addresses refuse connections and a handshake by name succeeds. It needs [KafkaSpec.HostNames], and Linux:
// elsewhere the test ends as not run.
func (k *Kafka) MoveHosts(ids ...int) Fault {
	k.requireOwn("MoveHosts")
	k.env.t.Helper()
	if !platform.Linux {
		k.env.Unsupported("a host can move only on Linux, which has loopback addresses besides 127.0.0.1")
	}
	var old []string
	return Fault{
		Name: "new IP addresses for the names of " + brokerNames(ids), ofBroker: true,
		Apply: func(context.Context) error {
			links, err := k.namedLinks(ids)
			old = nil
			for _, l := range links {
				former, err := l.MoveHost()
				if err != nil {
					return err
				}
				k.keepFormer(former)
				old = append(old, former.Address())
			}
			return err
		},
		Bites: func(ctx context.Context) error {
			if len(old) == 0 {
				return errors.New("no host has moved")
			}
			for _, address := range old {
				if err := errors.Join(dialIsRefused(ctx, address), k.respondsByName(ctx, hostnames.Of(address))); err != nil {
					return err
				}
			}
			return nil
		},
	}
}

func (k *Kafka) respondsByName(ctx context.Context, address string) error {
	host, port, _ := net.SplitHostPort(address)
	ips, err := Resolver().LookupHost(ctx, host)
	if err != nil {
		return err
	}
	return handshakeAt(ctx, net.JoinHostPort(ips[0], port), k.lease.plan.handshakes[kafka.ClientPort])
}

// FailLookups returns the fault of a DNS outage: the names of these brokers, or of all, do not resolve (NXDOMAIN). Open
// connections are reset, so that clients have to look the names up. It takes effect once a client's lookup has failed:
// [Fault.Then] can start a call of an idle client. It needs [KafkaSpec.HostNames].
func (k *Kafka) FailLookups(ids ...int) Fault {
	k.requireOwn("FailLookups")
	deniedBefore := map[*hostnames.Host]int64{}
	return Fault{
		Name: "the names of " + brokerNames(ids) + " do not resolve", ofBroker: true,
		Apply: func(context.Context) error {
			links, err := k.namedLinks(ids)
			for _, l := range links {
				stored, _ := k.hosts.Load(l)
				h := stored.(*hostnames.Host)
				if !h.Hide(true) {
					return fmt.Errorf("%s does not resolve already: heal that fault first", hostnames.Of(l.Address()))
				}
				deniedBefore[h] = h.Denied()
			}
			for _, l := range links {
				l.Reset()
			}
			return err
		},
		Bites: func(context.Context) error {
			for h, before := range deniedBefore {
				if h.Denied() > before {
					return nil
				}
			}
			return errors.New("no client has looked up these names with testenv.Resolver")
		},
		Heal: func(context.Context) error {
			for h := range deniedBefore {
				h.Hide(false)
			}
			clear(deniedBefore)
			return nil
		},
	}
}
