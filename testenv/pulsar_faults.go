package testenv

import (
	"context"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Unload returns a one-shot fault: the broker closes a non-partitioned topic and disconnects its clients, as in load
// balancing. It takes effect once the broker has loaded the topic again, which the proof's own request makes it do, so
// no client has to come back.
func (p *Pulsar) Unload(topic string) Fault {
	p.requireOwn("Unload")
	f := Fault{Name: topic + " is unloaded" + p.nodes.Suffix(), causesErrors: !p.opaque()}
	return f.gracefully().with(p.control().Unload(topic))
}

// MoveTopic returns a one-shot fault: a non-partitioned topic, or one partition, moves to another broker, as in load
// balancing. The other topics of its namespace bundle move too. It takes effect once a lookup returns the new owner.
func (p *Pulsar) MoveTopic(topic string) Fault {
	p.requireOwn("MoveTopic")
	f := Fault{Name: topic + " moves to another broker" + p.nodes.Suffix(), causesErrors: !p.opaque(), BitesWithin: time.Minute}
	return f.gracefully().with(p.control().MoveTopic(topic))
}

// RenewCertificate returns a one-shot fault: the running broker gets a new certificate from the same CA. It takes
// effect once the broker presents that certificate on a new connection. Open connections are not affected; use
// [Broker.ResetConnections] to make clients see the new certificate.
func (p *Pulsar) RenewCertificate() Fault {
	p.requireOwn("RenewCertificate")
	return Fault{Name: "the certificate of the broker is renewed"}.with(p.control().RenewCertificate())
}

// ReplaceAuthority returns a fault in which the broker's certificate comes from another CA. While it is active,
// [Pulsar.TLSConfig] and [Pulsar.Authority] use the new CA. Healing installs a new certificate from the former CA. Use
// [Fault.Lasting] to test clients that are given the new CA. Open connections are not affected.
func (p *Pulsar) ReplaceAuthority() Fault {
	p.requireOwn("ReplaceAuthority")
	return Fault{Name: "the certificate of the broker comes from another authority"}.with(p.control().ReplaceAuthority())
}

// ChangeTokenKey returns a one-shot fault: the broker is restarted with another token signing key, so it rejects all
// existing tokens. [Pulsar.Token] signs with the new key.
func (p *Pulsar) ChangeTokenKey() Fault {
	p.requireOwn("ChangeTokenKey")
	return Fault{Name: "the key for tokens is changed", BitesWithin: changeLimit}.with(p.control().ChangeTokenKey())
}

// RefuseLogins returns a fault that restarts the broker with a wrong token signing key. The broker then rejects all
// clients except the harness. Healing restarts it with the right key.
func (p *Pulsar) RefuseLogins() Fault {
	p.requireOwn("RefuseLogins")
	return Fault{Name: "the broker refuses logins", BitesWithin: changeLimit}.with(p.control().RefuseLogins())
}

// ExpireToken returns a fault that waits until the token has expired and the broker rejects it. Pass a token that is
// valid for only a few seconds.
func (p *Pulsar) ExpireToken(token string) Fault {
	p.requireOwn("ExpireToken")
	return Fault{Name: "a token has expired", BitesWithin: time.Minute}.with(p.control().ExpireToken(token))
}

// PulsarCommands selects the protocol commands that a fault applies to. They are counted over all connections, from the
// fault's injection on.
type PulsarCommands struct {
	// Type is the command's name in PulsarApi.proto: "SEND_RECEIPT".
	Type string
	// FromBroker selects the commands that the broker sends, instead of those that clients send.
	FromBroker bool
	// Nth selects only the n-th command, counted from 1. Zero selects all.
	Nth int
}

// PulsarFromClients selects all commands of a type that clients send, such as "SEND", "ACK", "FLOW", "PRODUCER",
// "SUBSCRIBE", "LOOKUP" or "PING". The names are those of BaseCommand.Type in [PulsarApi.proto].
//
// [PulsarApi.proto]: https://github.com/apache/pulsar/blob/master/pulsar-common/src/main/proto/PulsarApi.proto
func PulsarFromClients(command string) PulsarCommands { return PulsarCommands{Type: command} }

// PulsarFromBroker selects all commands of a type that the broker sends, such as "SEND_RECEIPT", "PRODUCER_SUCCESS",
// "SUCCESS" (the response to SUBSCRIBE), "MESSAGE", "LOOKUP_RESPONSE" or "PONG".
func PulsarFromBroker(command string) PulsarCommands {
	return PulsarCommands{Type: command, FromBroker: true}
}

// Only selects the n-th of these commands, counted from 1 over all connections.
func (c PulsarCommands) Only(n int) PulsarCommands {
	c.Nth = n
	return c
}

// Hold returns a fault that holds commands back until it is healed. Later commands of the same connection and direction
// wait behind them. It takes effect when a command is held.
func (p *Pulsar) Hold(c PulsarCommands) Fault { return p.commands(c, "held", framing.Hold()) }

// Delay is like [Pulsar.Hold], but holds each command for at most d.
func (p *Pulsar) Delay(c PulsarCommands, d time.Duration) Fault {
	return p.commands(c, fmt.Sprintf("delayed by %v", d), framing.Delay(d))
}

// Drop returns a fault that drops commands until it is healed, and keeps their connections open. It takes effect when a
// command was dropped.
func (p *Pulsar) Drop(c PulsarCommands) Fault { return p.commands(c, "dropped", framing.Drop()) }

// Lose is like [Pulsar.Drop], but also resets the connection of each dropped command.
func (p *Pulsar) Lose(c PulsarCommands) Fault { return p.commands(c, "lost", framing.Lose()) }

// Truncate returns a fault that delivers the first half of each selected command and resets its connection. It takes
// effect when a command was truncated.
func (p *Pulsar) Truncate(c PulsarCommands) Fault {
	return p.commands(c, "truncated", framing.Truncate())
}

// Fail returns a fault that makes the selected commands fail as they can on a real broker. A selected client command is
// not applied. A selected broker command is replaced with the failure, so after a failed SEND_RECEIPT the message is
// stored. The fault takes effect when one command has failed.
//
// code is a ServerError of PulsarApi.proto, such as "ServiceNotReady", or one of three disconnects: "CLOSE_PRODUCER",
// "CLOSE_CONSUMER", or "CLOSE_TO_LOST_BROKER", which also names an unreachable broker as the topic's next owner
// (PIP-307). A disconnect removes the producer or consumer from the broker, and PersistenceError on a send includes
// one. A code that no broker produces for the command is rejected, with a list of the valid ones.
func (p *Pulsar) Fail(c PulsarCommands, code string) Fault { return p.FailTopic(c, code, "") }

// FailTopic is like [Pulsar.Fail] for one topic or partition, such as "orders-partition-0"; empty means all. It accepts
// the commands that name a topic: PARTITIONED_METADATA, LOOKUP, PRODUCER and SUBSCRIBE.
func (p *Pulsar) FailTopic(c PulsarCommands, code, topic string) Fault {
	become := failedWith(code, c.FromBroker)
	if topic != "" {
		become += " for " + topic
	}
	action, err := frames.Fail(c.Type, c.FromBroker, code, topic)
	f := p.commands(c, become, action)
	if err != nil {
		f.Apply = func(context.Context) error { return err }
	}
	return f
}

// Count returns how many commands of this type and direction have reached the harness's proxies, including the
// harness's handshakes. It omits TLS traffic that the proxies do not decrypt. An unknown type ends the test.
func (p *Pulsar) Count(c PulsarCommands) int {
	m, err := pulsar.Commands(c).Match(false)
	if err != nil {
		p.holder.Helper()
		p.holder.environmentf(evidence.BadScenario, "count commands: %v", err)
	}
	return int(p.wire.Seen(m.Type, m.Direction))
}

func (p *Pulsar) commands(c PulsarCommands, become string, action framing.Action) Fault {
	match := func(context.Context) (framing.Match, error) { return pulsar.Commands(c).Match(p.opaque()) }
	name := frameName(c, c.Nth, become) + p.nodes.Suffix()
	return Fault{Name: name, ofLinks: true, spent: c.Nth > 0 && !action.Waits()}.with(fault.OnFrames(p.wire, match, become, action))
}

// String describes the selection: "SEND_RECEIPT 2 from the broker".
func (c PulsarCommands) String() string {
	from := " from clients"
	if c.FromBroker {
		from = " from the broker"
	}
	if c.Nth > 0 {
		return fmt.Sprintf("%s %d%s", c.Type, c.Nth, from)
	}
	return c.Type + " commands" + from
}
