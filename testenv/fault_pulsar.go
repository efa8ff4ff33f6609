package testenv

import (
	"context"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar/frames"
)

// PulsarCommands says which commands at the link of a Pulsar a fault is for. They are counted over
// all connections, from the fault's injection on.
type PulsarCommands struct {
	// Type is that of the command, as PulsarApi.proto names it: "SEND_RECEIPT".
	Type string
	// FromBroker picks those that the broker sends; false is those of clients.
	FromBroker bool
	// Nth picks the n-th one only, counted from 1. Zero is every one.
	Nth int
}

// PulsarFromClients picks all commands of a type that clients send, such as "SEND", "ACK", "FLOW",
// "PRODUCER", "SUBSCRIBE", "LOOKUP" or "PING". The names are those of BaseCommand.Type in
// [PulsarApi.proto].
//
// [PulsarApi.proto]: https://github.com/apache/pulsar/blob/master/pulsar-common/src/main/proto/PulsarApi.proto
func PulsarFromClients(command string) PulsarCommands { return PulsarCommands{Type: command} }

// PulsarFromBroker picks all commands of a type that the broker sends, such as "SEND_RECEIPT",
// "PRODUCER_SUCCESS", "SUCCESS" (the response to SUBSCRIBE), "MESSAGE", "LOOKUP_RESPONSE" or "PONG".
func PulsarFromBroker(command string) PulsarCommands {
	return PulsarCommands{Type: command, FromBroker: true}
}

// Only returns the n-th of these commands alone, counted from 1 over all connections.
func (c PulsarCommands) Only(n int) PulsarCommands {
	c.Nth = n
	return c
}

// Hold keeps commands back; what follows one in its direction of its connection waits
// behind it. It takes effect when one is held, and heals by releasing them.
func (p *Pulsar) Hold(c PulsarCommands) Fault { return p.commands(c, "held", framing.Hold()) }

// Delay hands commands on d after they have arrived; what follows one in its direction of
// its connection waits behind it. It takes effect when one is delayed. The heal lets go what is
// still kept back.
func (p *Pulsar) Delay(c PulsarCommands, d time.Duration) Fault {
	return p.commands(c, fmt.Sprintf("delayed by %v", d), framing.Delay(d))
}

// Drop drops commands; later ones on the same connection pass. It takes effect when one was dropped.
// After the heal all commands pass.
func (p *Pulsar) Drop(c PulsarCommands) Fault { return p.commands(c, "dropped", framing.Drop()) }

// Lose drops commands and resets the connection of each. It takes effect when one was lost. The
// heal lets later ones pass.
func (p *Pulsar) Lose(c PulsarCommands) Fault { return p.commands(c, "lost", framing.Lose()) }

// Truncate passes on the first half of commands, and resets the connection of each. It takes effect when
// one was truncated.
func (p *Pulsar) Truncate(c PulsarCommands) Fault {
	return p.commands(c, "truncated", framing.Truncate())
}

// Fail makes commands fail as they can on a real broker. The code is a ServerError of PulsarApi.proto, such
// as "ServiceNotReady", or a command with which the broker disconnects: "CLOSE_PRODUCER" or "CLOSE_CONSUMER".
// With "CLOSE_TO_LOST_BROKER", that command names a next owner of the topic that cannot be reached (PIP-307).
// A command of a client is not applied. A command of the broker is replaced, so the message of a failed
// SEND_RECEIPT is stored. The fault takes effect when one command has failed.
//
// A disconnect, which PersistenceError on a send includes, also removes the producer or consumer from the
// broker. A command or code that no broker fails that way is rejected, with a list of the valid ones.
func (p *Pulsar) Fail(c PulsarCommands, code string) Fault { return p.FailTopic(c, code, "") }

// FailTopic is [Pulsar.Fail] for one topic or partition, such as "orders-partition-0"; empty is all. It
// takes the commands that name a topic: PARTITIONED_METADATA, LOOKUP, PRODUCER and SUBSCRIBE.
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

// Count returns how many commands of this type and direction have reached the links, those of the
// harness's handshakes included. With TLS it is always zero. An unknown type ends the test.
func (p *Pulsar) Count(c PulsarCommands) int {
	m, err := pulsar.Commands(c).Match(false)
	if err != nil {
		p.env.t.Helper()
		p.env.endUnproven(evidence.BadScenario, "count commands: %v", err)
	}
	return int(p.wire.Seen(m.Type, m.Direction))
}

// Topics returns the sorted full names of the topics that clients have named in a type of command:
// "PARTITIONED_METADATA", "LOOKUP", "PRODUCER" or "SUBSCRIBE". For other types, and with TLS, there are none.
func (p *Pulsar) Topics(command string) []string { return p.topics.Of(command) }

func (p *Pulsar) commands(c PulsarCommands, become string, action framing.Action) Fault {
	match := func(context.Context) (framing.Match, error) { return pulsar.Commands(c).Match(p.opaque()) }
	return Fault{Name: frameName(c, c.Nth, become) + p.suffix, ofLinks: true}.with(fault.OnFrames(p.wire, match, become, action))
}

// String says it in words: "SEND_RECEIPT 2 from the broker".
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
