package frames_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/wire"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
)

func TestGateKnowsTheProducersOfItsTopic(t *testing.T) {
	sort := frames.Gate([]string{"persistent://public/default/invoices"}, nil).NewSorter()
	for id, topic := range []string{"invoices", "audit"} {
		fields := wire.Fields{}.WithText(wire.Topic, topic).WithUint(wire.ProducerID, uint64(id))
		sort(wire.Command{Type: wire.Producer, Fields: fields}.Frame())
	}
	passageOf := func(command int, handle uint64) framing.Passage {
		return sort(wire.Command{Type: command, Fields: wire.Fields{}.WithUint(wire.Handle, handle)}.Frame())
	}
	assert.Equal(t, framing.Waits, passageOf(wire.Send, 0))
	assert.Equal(t, framing.Overtakes, passageOf(wire.Send, 1))
	assert.Equal(t, framing.Waits, passageOf(wire.Send, 2), "the producer precedes the gate")
	assert.Equal(t, framing.Follows, passageOf(wire.CloseProducer, 0))
	assert.Equal(t, framing.Overtakes, passageOf(wire.Ack, 0))
}
