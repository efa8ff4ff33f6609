package frames

import (
	"math"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar/wire"
)

// keepAlive is how long a broker ignores the commands of a producer that it has disconnected.
const keepAlive = 30 * time.Second

// role has the commands of producers or of consumers.
type role struct {
	registers, closes int
	// id is the field of registers with the producer or consumer ID.
	id       wire.Field
	sends    []int
	receives int
}

var (
	producers = role{wire.Producer, wire.CloseProducer, wire.ProducerID, []int{wire.Send}, wire.SendReceipt}
	consumers = role{wire.Subscribe, wire.CloseConsumer, wire.SubscribeConsumer, []int{wire.Ack, wire.Flow}, wire.Message}
)

// disconnect drops a command and closes its producer or consumer on both sides. It asks the broker to
// close it, and turns the response into the broker's own CLOSE, followed by the frame also. So the client
// gets all earlier receipts first, and cannot register again before the broker has released its name.
func (r role) disconnect(c wire.Command, also []byte) *framing.Outcome {
	id, fromBroker, began := c.Uint(wire.Handle), c.Type == r.receives, time.Now()
	closing := func(request uint64) []byte {
		return wire.Command{Type: r.closes, Fields: wire.Fields{}.WithUint(wire.Handle, id).WithUint(wire.RequestID[r.closes], request)}.Frame()
	}
	request := math.MaxInt64 - 2*id - uint64(r.closes) // beyond the request IDs of any client
	up := func(frame []byte) ([]byte, bool) {
		next, _ := wire.Parse(frame) // a malformed frame has no type, and passes
		switch {
		case next.Type == r.registers && next.Uint(r.id) == id, time.Since(began) > keepAlive:
			return frame, true
		case slices.Contains(r.sends, next.Type) && next.Uint(wire.Handle) == id:
			return nil, false
		}
		return frame, false
	}
	notice := append(closing(math.MaxUint64), also...)
	down := func(frame []byte) ([]byte, bool) {
		next, _ := wire.Parse(frame)
		switch {
		case (next.Type == wire.Success || next.Type == wire.Error) && next.Uint(wire.RequestID[next.Type]) == request:
			return notice, true
		case next.Type == r.closes && next.Uint(wire.Handle) == id, fromBroker && next.Type == r.receives && next.Uint(wire.Handle) == id:
			return nil, false
		}
		return frame, false
	}
	if fromBroker {
		return &framing.Outcome{Reply: closing(request), Following: down, Opposite: up}
	}
	return &framing.Outcome{Forward: closing(request), Following: up, Opposite: down}
}

// corruptionLimit ends the corruption for a client that fails the message and does not resend it.
const corruptionLimit = 5 * time.Second

// corrupt damages a SEND, which the broker then rejects, and the producer's further ones until it resends.
// Otherwise those in flight would overtake the rejected one, whatever the client does.
func corrupt(c wire.Command) *framing.Outcome {
	if !wire.HasChecksum(c.Entry) {
		return nil
	}
	damaged := func(c wire.Command) []byte {
		frame := c.Frame()
		frame[len(frame)-1]++
		return frame
	}
	id, sequence, began := c.Uint(wire.Handle), c.Uint(wire.Sequence), time.Now()
	return &framing.Outcome{Forward: damaged(c), Following: func(frame []byte) ([]byte, bool) {
		next, _ := wire.Parse(frame)
		switch {
		case next.Type != wire.Send || next.Uint(wire.Handle) != id || !wire.HasChecksum(next.Entry):
			return frame, false
		case next.Uint(wire.Sequence) <= sequence, time.Since(began) > corruptionLimit:
			return frame, true
		}
		return damaged(next), false
	}}
}
