package testenv

import (
	"net"

	"github.com/brokerfault/brokerfault/testenv/internal/network/hostnames"
	"github.com/brokerfault/brokerfault/testenv/internal/system/platform"
)

// Resolver returns a resolver for the names of brokers that are started with [KafkaSpec.HostNames]. It works within
// the process, without a cache, and knows nothing else but the hosts file.
//
// Give it to the client's [net.Dialer]. For a client or wrapper that takes no dialer, set [net.DefaultResolver] to it
// in TestMain. That reaches every client written in Go, such as franz-go, sarama and kafka-go. It cannot reach
// confluent-kafka-go, whose librdkafka calls getaddrinfo, nor a client in another process.
func Resolver() *net.Resolver { return hostnames.Resolver() }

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
