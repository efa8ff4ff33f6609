package tally_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kmsg"

	kafkaframes "github.com/brokerfault/brokerfault/testenv/internal/kafka/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing/framingtest"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

var orders = tally.Partition{Topic: "orders"}

// groupFrames returns the requests and responses of a script about one partition: "m5" is a member's commit of offset 5,
// "x5" one that is rejected, and "o5" an operator's. "p5" returns the position 5, and "f5" fetches the offsets 5 to 9.
func groupFrames(script string) (frames [][]byte) {
	for step := range strings.FieldsSeq(script) {
		offset, _ := strconv.ParseInt(step[1:], 10, 64)
		request, response := groupExchange(step[0], offset)
		frames = append(frames, kafkaRequest(request), kafkaResponse(response))
	}
	return frames
}

func groupExchange(kind byte, offset int64) (kmsg.Request, kmsg.Response) {
	switch kind {
	case 'p':
		got := kmsg.OffsetFetchResponseTopic{Topic: orders.Topic, Partitions: []kmsg.OffsetFetchResponseTopicPartition{{Offset: offset}}}
		return &kmsg.OffsetFetchRequest{Group: "billing"}, &kmsg.OffsetFetchResponse{Topics: []kmsg.OffsetFetchResponseTopic{got}}
	case 'f':
		const emptyBatchLength = 49
		batch := (&kmsg.RecordBatch{FirstOffset: offset, Length: emptyBatchLength, Magic: 2, LastOffsetDelta: 4}).AppendTo(nil)
		asked := kmsg.FetchRequestTopic{Topic: orders.Topic, Partitions: []kmsg.FetchRequestTopicPartition{{FetchOffset: offset}}}
		got := kmsg.FetchResponseTopic{Topic: orders.Topic, Partitions: []kmsg.FetchResponseTopicPartition{{RecordBatches: batch}}}
		return &kmsg.FetchRequest{Topics: []kmsg.FetchRequestTopic{asked}}, &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{got}}
	}
	asked := kmsg.OffsetCommitRequestTopic{Topic: orders.Topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}}}
	got := kmsg.OffsetCommitResponseTopic{Topic: orders.Topic, Partitions: make([]kmsg.OffsetCommitResponseTopicPartition, 1)}
	request := &kmsg.OffsetCommitRequest{Version: 2, Group: "billing", Generation: 1, Topics: []kmsg.OffsetCommitRequestTopic{asked}}
	switch kind {
	case 'o':
		request.Generation = -1
	case 'x':
		got.Partitions[0].ErrorCode = 15
	}
	return request, &kmsg.OffsetCommitResponse{Version: 2, Topics: []kmsg.OffsetCommitResponseTopic{got}}
}

func TestMovesShowWhoHasTakenAPositionBack(t *testing.T) {
	for script, want := range map[string]struct {
		rewinds, anonymous, overtaken []int64
		resumptions                   []tally.Resumption
	}{
		"p-1 f0 m3 f5 m9":  {},
		"m9 m3":            {rewinds: []int64{3}},
		"m9 p9 m1 m2":      {rewinds: []int64{1}},
		"m9 p0 m1":         {},
		"m9 o0 m1":         {anonymous: []int64{0}},
		"o3 o9":            {},
		"x3 m5":            {overtaken: []int64{3}},
		"f0 p2 m5 f2":      {resumptions: []tally.Resumption{{From: 2, To: 5}}},
		"f0 p2 f2 f2":      {resumptions: []tally.Resumption{{From: 2, To: 5}}},
		"f0 p-1 f0":        {resumptions: []tally.Resumption{{From: 0, To: 5}}},
		"f0 p2 f0":         {},
		"f0 p5 f5 f10 f5":  {},
		"p0 f0 f5 m10 f0 ": {},
	} {
		got := exchange(t, kafkaframes.Tally, groupFrames(script)...).Moves("billing", orders)
		for i := range got.Resumptions {
			got.Resumptions[i].At = time.Time{}
		}
		offsetOf := func(m tally.Move) int64 { return m.Offset }
		assert.Equal(t, want.rewinds, seq.Map(got.Rewinds, offsetOf), script)
		assert.Equal(t, want.anonymous, seq.Map(got.Anonymous, offsetOf), script)
		assert.Equal(t, want.overtaken, seq.Map(got.Overtaken, offsetOf), script)
		assert.Equal(t, want.resumptions, got.Resumptions, script)
	}
}

func TestSetbackIsASuccessfulCommitThatFollowsAHigherOne(t *testing.T) {
	// Each step begins with its connection. The response to a request that ends with "?" comes at that connection's next "!".
	for script, want := range map[string][]string{
		"am3 am9 bm9":                    nil,
		"am9 bm3 bm4 am10 bm5":           {"9>3", "10>5"},
		"am9 bx3 am10":                   nil,
		"am9 bx3 bm3":                    {"9>3"},
		"am9 bo3":                        {"9>3 without a member"},
		"am9 bp2 bm3":                    nil,
		"ap9 am3":                        {"9>3"},
		"am5 am6? bm9 a! bm10":           nil,
		"am9? bm6 a!":                    nil,
		"am9? am6? a! a!":                {"9>6"},
		"am9 bm3? bm4? b! b!":            {"9>3"},
		"am9 bm3? am10 b! bm3? am11 b! ": {"9>3", "10>3"},
		"am9 bm3? am10? b! a! bm3":       {"9>3", "10>3"},
	} {
		counted := new(tally.Tally)
		tap := counted.Tap(kafkaframes.Tally, link.Unchanged)
		requests, responses := map[byte]link.Filter{}, map[byte]link.Filter{}
		for _, conn := range []byte("ab") {
			w := framingtest.Through(t, tap)
			requests[conn], responses[conn] = w.Up, w.Down
		}
		waiting := map[byte][][]byte{}
		for i, step := range strings.Fields(script) {
			conn := step[0]
			if step[1] != '!' {
				frames := groupFrames(strings.TrimSuffix(step[1:], "?"))
				frames[0][11], frames[1][7] = byte(i), byte(i) // Each request needs its own correlation ID.
				requests[conn].Pass(frames[0])
				waiting[conn] = append(waiting[conn], frames[1])
			}
			if !strings.HasSuffix(step, "?") {
				responses[conn].Pass(waiting[conn][0])
				waiting[conn] = waiting[conn][1:]
			}
		}
		describe := func(s tally.Setback) string {
			return fmt.Sprintf("%d>%d%s", s.From, s.To, seq.When(!s.IsOfMember, " without a member"))
		}
		assert.Equal(t, want, seq.Map(counted.Moves("billing", orders).Setbacks, describe), script)
	}
}

func TestRecordIsPassedOverIfOnlyALaterOneIsAcknowledged(t *testing.T) {
	fetch := func(offsets ...int64) []byte {
		var p kmsg.ShareFetchRequestTopicPartition
		for _, offset := range offsets {
			batch := kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{FirstOffset: offset, LastOffset: offset}
			batch.AcknowledgeTypes = []int8{1}
			p.AcknowledgementBatches = append(p.AcknowledgementBatches, batch)
		}
		topics := []kmsg.ShareFetchRequestTopic{{Partitions: []kmsg.ShareFetchRequestTopicPartition{p}}}
		return kafkaRequest(&kmsg.ShareFetchRequest{Version: 1, GroupID: new("billing"), Topics: topics})
	}
	p := kmsg.ShareFetchResponseTopicPartition{AcquiredRecords: []kmsg.ShareFetchResponseTopicPartitionAcquiredRecord{{LastOffset: 2}}}
	topics := []kmsg.ShareFetchResponseTopic{{Partitions: []kmsg.ShareFetchResponseTopicPartition{p}}}
	acquired := kafkaResponse(&kmsg.ShareFetchResponse{Version: 1, Topics: topics})
	named := &kmsg.MetadataResponse{Version: 10, Topics: []kmsg.MetadataResponseTopic{{Topic: new(orders.Topic)}}}

	// The acknowledgement has no response, and counts as an attempt.
	counted := exchange(t, kafkaframes.Tally,
		kafkaRequest(&kmsg.MetadataRequest{Version: 10}), kafkaResponse(named), fetch(), acquired, fetch(1))
	isPassedOver := map[int64]bool{}
	for _, m := range counted.Owed(orders.Source("billing")) {
		isPassedOver[m.ID] = m.IsPassedOver
	}
	assert.Equal(t, map[int64]bool{0: true, 2: false}, isPassedOver)
}
