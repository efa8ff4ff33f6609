package observed

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/wire"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing/framingtest"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

func frame(r kmsg.Request) []byte { return kmsg.NewRequestFormatter().AppendRequest(nil, r, 1) }

func produce(acks int16, producerID int64) []byte {
	batch := kmsg.RecordBatch{Magic: 2, ProducerID: producerID}
	return frame(&kmsg.ProduceRequest{Version: 7, Acks: acks, Topics: []kmsg.ProduceRequestTopic{
		{Topic: "billed", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.AppendTo(nil)}}},
	}})
}

func TestRequestsRevealSettings(t *testing.T) {
	var c Clients
	assert.Nil(t, c.Settings())
	for _, f := range [][]byte{
		frame(&kmsg.ApiVersionsRequest{}),
		frame(&kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: "sarama", ClientSoftwareVersion: "v1.43.3"}),
		produce(1, -1), produce(-1, 12),
		frame(&kmsg.FetchRequest{Version: 11, IsolationLevel: 1}),
		frame(&kmsg.FindCoordinatorRequest{Version: 4, CoordinatorKeys: []string{"billing"}}),
		frame(&kmsg.FindCoordinatorRequest{Version: 1, CoordinatorKey: "transaction", CoordinatorType: 1}),
		frame(&kmsg.JoinGroupRequest{SessionTimeoutMillis: 45000}),
	} {
		c.readKafka(f)
	}
	assert.Equal(t, map[string]string{
		"library": "sarama v1.43.3", "acks": "1 and all", "idempotence": "off and on", "isolation level": "read_committed", "session timeout": "45s",
	}, c.Settings())
	assert.Equal(t, []string{"billed"}, c.Values(Topic))
	assert.Equal(t, []string{"billing"}, c.Values(Group))
}

func TestOnlyAnObservedSettingIsACause(t *testing.T) {
	lostWithLeader := Failure{"consumer/complete", evidence.Loss, true, true}
	for _, c := range []struct {
		request []byte
		failure Failure
		want    string
	}{
		{produce(1, -1), lostWithLeader, "acks=1"},
		{produce(1, -1), Failure{"producer/withholds-ack", evidence.Violation, true, false}, "acks=1"},
		{produce(1, -1), Failure{"consumer/complete", evidence.Loss, false, true}, ""},
		{produce(1, -1), Failure{"consumer/complete", evidence.Loss, true, false}, ""},
		{produce(0, -1), Failure{"topic/no-loss", evidence.Loss, false, false}, "acks=0"},
		{produce(-1, -1), lostWithLeader, ""},
		{produce(-1, -1), Failure{"topic/no-duplicates", evidence.Duplicates, false, false}, "idempotence off"},
		{produce(-1, 3), Failure{"topic/no-duplicates", evidence.Duplicates, false, false}, ""},
		{frame(&kmsg.FetchRequest{Version: 11}), lostWithLeader, ""},
	} {
		var clients Clients
		clients.readKafka(c.request)
		assert.Equal(t, c.want, clients.Explain(c.failure).Setting, c.failure)
	}
}

func FuzzRequestsOfAnyContentAreHarmless(f *testing.F) {
	f.Add(produce(1, 1))
	f.Add(wire.NewConnect("").Frame())
	f.Fuzz(func(t *testing.T, frame []byte) {
		if len(frame) < 12 { // The links pass on only frames with a whole header.
			return
		}
		var c Clients
		c.readKafka(frame)
		c.readPulsar(frame)
		assert.LessOrEqual(t, len(c.Values(Topic)), maxValues)
	})
}

func TestRequestsAreCountedByKind(t *testing.T) {
	var c Clients
	rules := frames.New()
	c.WatchKafka(rules)
	framingtest.NewWire(t, rules).Up.Pass(slices.Concat(produce(1, -1), frame(&kmsg.HeartbeatRequest{}), produce(1, -1)))
	assert.Equal(t, map[string]int{"Produce": 2, "Heartbeat": 1}, c.Requests())
}
