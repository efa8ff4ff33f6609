package rocketmq

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"strconv"
	"time"
)

const sendBatch = 320

// Send stores messages in a queue with one request. group is their message group on a FIFO topic, else empty.
func (s Server) Send(ctx context.Context, topic string, queue int, group string, bodies [][]byte) error {
	var batch []byte
	for _, body := range bodies {
		properties := idProperty + nameEnd + rand.Text() + valueEnd
		if group != "" {
			properties += groupProperty + nameEnd + group + valueEnd
		}
		// Size, magic number, checksum, flag and body length (MessageDecoder.encodeMessage).
		for _, n := range []int{5*4 + len(body) + 2 + len(properties), 0, 0, 0, len(body)} {
			batch = binary.BigEndian.AppendUint32(batch, uint32(n))
		}
		batch = append(binary.BigEndian.AppendUint16(append(batch, body...), uint16(len(properties))), properties...)
	}
	// The letters are those of SendMessageRequestHeaderV2.java.
	_, err := s.call(ctx, command{Code: sendBatch, Body: batch, Fields: map[string]string{
		"a": "brokerfault", "b": topic, "c": "TBW102", "d": "1", "e": strconv.Itoa(queue), "f": "0",
		"g": strconv.FormatInt(time.Now().UnixMilli(), 10), "h": "0", "i": "", "j": "0", "m": "true",
	}})
	if err != nil {
		return fmt.Errorf("send to %q: %w", topic, err)
	}
	return nil
}
