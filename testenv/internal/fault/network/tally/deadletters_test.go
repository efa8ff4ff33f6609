package tally_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/wire"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
)

func TestOnlyAConfirmedForwardMakesAMessageADeadLetter(t *testing.T) {
	var none wire.Fields
	group, topic := none.WithText(2, "billing"), none.WithText(2, "orders")
	status := func(code uint64) wire.Fields { return none.WithBytes(1, none.WithUint(1, code)) }
	receive := func(stream uint32) [][]byte {
		return grpcCall(stream, "ReceiveMessage", none.WithBytes(1, group).WithBytes(2, none.WithBytes(1, topic)),
			status(20000), none.WithBytes(2, none.WithBytes(3, none.WithText(3, "first"))))
	}
	forward := func(id string, code uint64) [][]byte {
		return grpcCall(3, "ForwardMessageToDeadLetterQueue", none.WithBytes(1, group).WithBytes(2, topic).WithText(4, id), status(code))
	}
	for name, row := range map[string]struct {
		steps       steps
		isForwarded bool
	}{
		"it is confirmed":             {steps{receive(1), forward("first", 20000)}, true},
		"it is rejected":              {steps{receive(1), forward("first", 50001)}, false},
		"it is of another message":    {steps{receive(1), forward("second", 20000)}, false},
		"the message comes once more": {steps{receive(1), forward("first", 20000), receive(5)}, false},
	} {
		messages := exchange(t, rocketmq.Tally, slices.Concat(row.steps...)...).Messages("billing")
		require.Len(t, messages, 1, name)
		require.Equal(t, row.isForwarded, messages[0].IsForwarded, name)
	}
}
