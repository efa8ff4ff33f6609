package frames

import (
	"encoding/binary"
	"strconv"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
)

// retryPrefix begins the name of a group's retry topic.
const retryPrefix = "%RETRY%"

// The places of the fields with which a stored message begins (MessageDecoder.java).
const (
	checksumAt    = 8
	queueOffsetAt = 20
	logOffsetAt   = 28
	bornAt        = 40
	bornEnd       = 48
)

// noteRetries records what a successful request shows of the way of single messages.
func noteRetries(c *tally.Conn, name string, fields map[string]string, response []byte) {
	switch queue, hasQueue := moveOf(fields); {
	case name == pullMessage && hasQueue:
		c.Pull(queue.Group, func() []tally.Pulled { return pulledIn(response[headerEnd(response):], queue) })
	case name == sendBack:
		if offset, err := strconv.ParseInt(fields["offset"], 10, 64); err == nil {
			c.SendBack(fields["group"], offset)
		}
	}
}

// pulledIn returns the messages in the body of a response from a queue.
func pulledIn(body []byte, queue tally.Move) (all []tally.Pulled) {
	for len(body) >= bornEnd {
		size := int(binary.BigEndian.Uint32(body))
		if size < bornEnd || size > len(body) {
			break
		}
		number := func(at int) int64 { return int64(binary.BigEndian.Uint64(body[at:])) }
		queue.Offset = number(queueOffsetAt)
		identity := tally.Identity{Checksum: binary.BigEndian.Uint32(body[checksumAt:]), Born: number(bornAt)}
		all = append(all, tally.Pulled{Move: queue, LogOffset: number(logOffsetAt), Identity: identity})
		body = body[size:]
	}
	return all
}
