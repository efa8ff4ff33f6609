package lease

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func FuzzRequestsOfKafkaNodes(f *testing.F) {
	formatter := kmsg.NewRequestFormatter(kmsg.FormatterClientID("any"))
	for request, ofNode := range map[kmsg.Request]bool{
		&kmsg.FetchRequest{ReplicaID: 2}:  true,
		&kmsg.FetchRequest{ReplicaID: -1}: false,
		&kmsg.UpdateMetadataRequest{}:     true,
		&kmsg.MetadataRequest{}:           false,
	} {
		frame := formatter.AppendRequest(nil, request, 1)
		assert.Equal(f, ofNode, isRequestOfKafkaNode(frame), "%+v", request)
		f.Add(frame)
	}
	f.Fuzz(func(t *testing.T, frame []byte) {
		if isRequestOfKafkaNode(frame) {
			assert.True(t, isRequestOfKafkaNode(append(frame, 0xff)), "later bytes change nothing")
		}
	})
}
