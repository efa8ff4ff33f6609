package testenv

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/pulsar"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar/frames"
)

// commands sends commands of these types from both sides, and returns how many bytes of each side
// have passed.
func (p *Pulsar) exchange(commands ...byte) (up, down int) {
	toBroker, toClient := p.wire.Inspect(nowhere{}, func(b []byte) { up += len(b) }, func(b []byte) { down += len(b) })
	for _, c := range commands {
		frame := append(binary.BigEndian.AppendUint64(nil, 6<<32|2), 1<<3, c)
		toBroker.Pass(frame)
		toClient.Pass(frame)
	}
	toBroker.End()
	toClient.End()
	return up, down
}

func unsecured() *Pulsar {
	return &Pulsar{Broker: &Broker{lease: new(lease)}, wire: frames.New(), security: pulsar.NewSecurity(false, false)}
}

func TestCommandFaultsBiteOnceTheyHaveActedAndHeal(t *testing.T) {
	const ping, size = 18, 10
	p := unsecured()
	f := p.Drop(PulsarFromBroker("PING").Only(2))
	require.NoError(t, f.Heal(t.Context()), "also before it was applied")
	require.NoError(t, f.Apply(t.Context()))
	up, down := p.exchange(ping)
	require.Equal(t, [2]int{size, size}, [2]int{up, down})
	require.EqualError(t, f.Bites(t.Context()), "1 of these frames were seen, and none was dropped")
	up, down = p.exchange(ping, ping)
	require.Equal(t, [2]int{2 * size, size}, [2]int{up, down}, "those of clients pass")
	require.NoError(t, f.Bites(t.Context()))

	every := p.Lose(PulsarFromClients("PING"))
	require.NoError(t, every.Apply(t.Context()))
	up, down = p.exchange(ping, ping)
	require.Equal(t, [2]int{0, 2 * size}, [2]int{up, down})
	require.NoError(t, every.Bites(t.Context()))
	require.NoError(t, every.Heal(t.Context()))
	up, _ = p.exchange(ping)
	require.Equal(t, size, up)
}

func TestCommandFaultsSayWhatTheyDo(t *testing.T) {
	p := unsecured()
	for want, f := range map[string]Fault{
		"SEND commands from clients are held":                       p.Hold(PulsarFromClients("SEND")),
		"SEND_RECEIPT 2 from the broker is lost":                    p.Lose(PulsarFromBroker("SEND_RECEIPT").Only(2)),
		"PRODUCER_SUCCESS commands from the broker are dropped":     p.Drop(PulsarFromBroker("PRODUCER_SUCCESS")),
		"LOOKUP commands from clients are delayed by 1s":            p.Delay(PulsarFromClients("LOOKUP"), time.Second),
		"ACTIVE_CONSUMER_CHANGE 1 from the broker is delayed by 5s": p.Delay(PulsarFromBroker("ACTIVE_CONSUMER_CHANGE").Only(1), 5*time.Second),
	} {
		require.Equal(t, want, f.Name)
	}
}

func TestCommandFaultsRefuseWhatTheyCannotFind(t *testing.T) {
	p := unsecured()
	require.ErrorContains(t, p.Hold(PulsarFromClients("SENT")).Apply(t.Context()), `no command of Pulsar is called "SENT": there are ACK, ACK_RESPONSE, `)
	require.ErrorContains(t, p.Hold(PulsarFromClients("SEND").Only(-1)).Apply(t.Context()), "it cannot be negative")
	require.ErrorContains(t, p.Fail(PulsarFromBroker("SEND_RECEIPT"), "ChecksumError").Apply(t.Context()), "valid codes are PersistenceError, CLOSE_PRODUCER")
	require.ErrorContains(t, p.Fail(PulsarFromBroker("LOOKUP"), "ServiceNotReady").Apply(t.Context()), "valid commands are CONNECT, PARTITIONED_METADATA, ")
	require.ErrorContains(t, p.FailTopic(PulsarFromClients("ACK"), "CLOSE_CONSUMER", "orders").Apply(t.Context()), "ACK has no topic name")
	p.security = pulsar.NewSecurity(true, true)
	require.ErrorContains(t, p.Hold(PulsarFromClients("SEND")).Apply(t.Context()), "leave it out of PulsarSpec.Security; logins can stay")
}
