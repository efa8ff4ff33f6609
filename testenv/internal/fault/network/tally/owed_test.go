package tally_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kmsg"

	kafkaframes "github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/frames"
	pulsarframes "github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/wire"
)

func TestShareAcknowledgementCountsAsAnAttemptWithoutItsResponse(t *testing.T) {
	const accept, release, reject, renew = 1, 2, 3, 4
	fetch := func(types ...int8) []byte {
		var p kmsg.ShareFetchRequestTopicPartition
		for offset, kind := range types {
			batch := kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{FirstOffset: int64(offset), LastOffset: int64(offset)}
			batch.AcknowledgeTypes = []int8{kind}
			p.AcknowledgementBatches = append(p.AcknowledgementBatches, batch)
		}
		topics := []kmsg.ShareFetchRequestTopic{{Partitions: []kmsg.ShareFetchRequestTopicPartition{p}}}
		return kafkaRequest(&kmsg.ShareFetchRequest{Version: 1, GroupID: new("billing"), Topics: topics})
	}
	p := kmsg.ShareFetchResponseTopicPartition{AcquiredRecords: []kmsg.ShareFetchResponseTopicPartitionAcquiredRecord{{LastOffset: 4}}}
	topics := []kmsg.ShareFetchResponseTopic{{Partitions: []kmsg.ShareFetchResponseTopicPartition{p}}}
	acquired := kafkaResponse(&kmsg.ShareFetchResponse{Version: 1, Topics: topics})
	named := &kmsg.MetadataResponse{Version: 10, Topics: []kmsg.MetadataResponseTopic{{Topic: new(orders.Topic)}}}

	counted := exchange(t, kafkaframes.Tally,
		kafkaRequest(&kmsg.MetadataRequest{Version: 10}), kafkaResponse(named), fetch(), acquired, fetch(renew, accept, release, reject))
	isOwed := map[int64]bool{}
	for _, m := range counted.MessagesOf(orders.Source("billing")) {
		isOwed[m.ID] = m.Owes(0)
	}
	assert.Equal(t, map[int64]bool{0: true, 1: false, 2: true, 3: false, 4: true}, isOwed)
}

func TestEachMessageOfAPulsarBatchIsOwedUntilAnAckSetClearsIt(t *testing.T) {
	const ackType, messageIDs, ackSet = 2, 3, 5
	command := func(kind int, fields wire.Fields) []byte { return wire.Command{Type: kind, Fields: fields}.Frame() }
	id := func(entry uint64) wire.Fields { return wire.Fields{}.WithUint(wire.IDEntry, entry) }
	message := func(entry uint64) []byte {
		return command(wire.Message, wire.Fields{}.WithBytes(wire.MessageID, id(entry)))
	}
	ack := func(kind uint64, id wire.Fields) []byte {
		return command(wire.Ack, wire.Fields{}.WithUint(ackType, kind).WithBytes(messageIDs, id))
	}
	leaving := func(bits uint64) []byte { return ack(0, id(2).WithUint(ackSet, bits)) }
	subscribe := command(wire.Subscribe, wire.Fields{}.WithText(wire.SubscribeName, "billing").WithUint(5, 9))
	for name, tt := range map[string]struct {
		acks []byte
		// owed has entry 1, and the three messages of entry 2.
		owed [4]bool
	}{
		"a whole batch":       {ack(0, id(2)), [4]bool{true, false, false, false}},
		"its first message":   {leaving(0b110), [4]bool{true, false, true, true}},
		"all but one":         {slices.Concat(leaving(0b110), leaving(0b011)), [4]bool{true, false, true, false}},
		"each by itself":      {slices.Concat(leaving(0b110), leaving(0b101), leaving(0b011)), [4]bool{true, false, false, false}},
		"a packed set":        {ack(0, id(2).WithBytes(ackSet, []byte{0b010})), [4]bool{true, false, true, false}},
		"up to its first one": {ack(1, id(2).WithUint(ackSet, 0b110)), [4]bool{false, false, true, true}},
	} {
		var owed [4]bool
		for _, m := range exchange(t, pulsarframes.Tally, subscribe, slices.Concat(message(1), message(2)), tt.acks).Messages("billing") {
			if m.ID == 1 {
				owed[0] = m.Owes(0)
			} else {
				copy(owed[1:], []bool{m.Owes(0), m.Owes(1), m.Owes(2)})
			}
		}
		assert.Equal(t, tt.owed, owed, name)
	}
}
