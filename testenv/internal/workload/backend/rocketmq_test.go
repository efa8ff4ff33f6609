package backend

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
)

func TestMoveBelongsToTheMasterThatItNamesOrReaches(t *testing.T) {
	twoMasters := rocketMQTopic{queues: 2, Partitions: 4}
	const unknown = -1
	for move, want := range map[tally.Move]int{
		{Broker: "broker-b", Partition: 1}:     3,
		{Broker: "broker-b", Node: "broker"}:   2,
		{Node: "broker", Partition: 1}:         1,
		{Node: "broker-2", Partition: 1}:       3,
		{Node: "broker-2-replica"}:             2,
		{Node: "broker-2", Partition: 2}:       unknown,
		{Node: "proxy"}:                        unknown,
		{Broker: "broker-c", Node: "broker-2"}: unknown,
	} {
		got, isKnown := twoMasters.partitionOf(move)
		if !isKnown {
			got = unknown
		}
		assert.Equal(t, want, got, "%+v", move)
	}
}
