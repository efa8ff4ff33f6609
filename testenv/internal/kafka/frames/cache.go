package frames

import (
	"bytes"
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/framing"
)

// NewCache returns a cache for Kafka's lookups. Those include the placeholders of rejected requests.
func NewCache() *framing.Cache {
	const idAt = requestBytes - 4
	return framing.NewCache(protocol, framing.Lookups{
		Types:   []int{int(kmsg.ApiVersions), int(kmsg.Metadata), int(kmsg.FindCoordinator)},
		Ordered: true,
		Request: func(frame []byte) (uint64, string) {
			return uint64(binary.BigEndian.Uint32(frame[idAt:])), string(frame[:idAt]) + string(frame[requestBytes:])
		},
		Answers: func(frame []byte, id uint64) bool {
			return uint64(binary.BigEndian.Uint32(frame[framing.SizeBytes:])) == id
		},
		WithID: func(response []byte, id uint64) []byte {
			response = bytes.Clone(response)
			binary.BigEndian.PutUint32(response[framing.SizeBytes:], uint32(id))
			return response
		},
	})
}
