package testenv

import (
	"bytes"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar/wire"
	rocketmqframes "github.com/brokerfault/brokerfault/testenv/internal/rocketmq/frames"
)

// linksOf returns the links through which clients reach these brokers.
func linksOf(brokers []*Broker) (all []*link.Link) {
	for _, b := range brokers {
		all = slices.AppendSeq(all, maps.Values(b.current().links))
	}
	return all
}

func trafficOf(brokers []*Broker) (latest link.Traffic) {
	for _, l := range linksOf(brokers) {
		latest = latest.Plus(l.Traffic())
	}
	return latest
}

// publishedTo counts the requests with messages, as far as the links can read them.
func publishedTo(brokers []*Broker) (n int64) {
	sendMessage, _, _ := rocketmqframes.Type("SEND_MESSAGE")
	requests := map[string]int{"kafka": int(kmsg.Produce), "pulsar": wire.Send, "rocketmq": sendMessage}
	for _, b := range brokers {
		if b.plan.frames != nil && b.plan.frames() != nil {
			n += b.plan.frames().Seen(requests[b.plan.name], link.Up)
		}
	}
	return n
}

// isCutOff reports whether an active fault leaves the client no broker to connect to.
func (e *Env) isCutOff() bool {
	return e.faults.AnyActive() && len(e.brokers) > 0 && !slices.ContainsFunc(e.brokers, (*Broker).isReachable)
}

// isReachable reports whether a link accepts connections. Clients of gateways use no other links.
func (b *Broker) isReachable() bool {
	usesGateways := b.hasGatewayClients()
	for name, l := range b.present().links {
		if !l.Blocked() && (!usesGateways || slices.Contains(b.plan.gateways, name)) {
			return true
		}
	}
	return len(b.links) == 0
}

func (b *Broker) hasGatewayClients() bool {
	for name, l := range b.whole.links {
		if slices.Contains(b.plan.gateways, name) && l.Clients().Sent > b.clientsAtStart[name].Sent {
			return true
		}
	}
	return false
}

// nodeRecognizer returns a function that reports whether the first request of a connection is that of a node. Pulsar's
// brokers reach each other and themselves through the advertised links, and so do Kafka's before 0.10.2.
func (b *Broker) nodeRecognizer() func(first []byte) bool {
	switch version := []byte(b.plan.version); {
	case b.shared:
	case b.plan.name == "kafka" && b.plan.usesLinks:
		return isRequestOfKafkaNode
	case b.plan.name == "pulsar" && len(version) > 0 && !b.env.c.Client.program:
		// The Java client in a broker names the broker's version. A program may use the same one.
		return func(connect []byte) bool { return bytes.Contains(connect, version) }
	}
	return func([]byte) bool { return false }
}

// isRequestOfKafkaNode recognizes the requests of a controller, and those that name a replica.
func isRequestOfKafkaNode(request []byte) bool {
	const keyOffset, clientIDOffset = 4, 12
	if len(request) < clientIDOffset+2 {
		return false
	}
	key := kmsg.Key(binary.BigEndian.Uint16(request[keyOffset:]))
	if key != kmsg.Fetch && key != kmsg.ListOffsets {
		return kmsg.LeaderAndISR <= key && key <= kmsg.ControlledShutdown
	}
	body := clientIDOffset + 2 + max(0, int(int16(binary.BigEndian.Uint16(request[clientIDOffset:]))))
	return body < len(request) && int8(request[body]) >= 0 // The replica ID of a consumer is -1.
}
