package framing

import (
	"errors"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

// SizeBytes is the length of the size that a frame begins with, which does not count itself.
const SizeBytes = 4

// MostBytes is more than the size of any frame: brokers accept some 100 MB at most. It is less than
// the size that the first bytes of TLS or of a text protocol would mean.
const MostBytes = 1 << 28

// Types is the number of types that rules distinguish, from 0 on. Kafka and Pulsar have fewer than 100.
const Types = 256

// Unknown is the type of a frame that no rule can match, and that is not counted.
const Unknown = -1

// Any selects the frames of every known type, in a rule with an [Editor].
const Any = -2

// Frame is what the beginning of a frame says.
type Frame struct {
	// Type is what rules select frames by: below Types, or Unknown.
	Type int
	// Bytes is the length of the whole frame, with its size.
	Bytes int
	// Version is that of the request that the frame is or responds to, if the protocol has versions.
	Version int
	// Reauthenticates says that the frame belongs to a second or later authentication of its connection.
	Reauthenticates bool

	// link is the one that carries the frame, or nil if the rules were not told.
	link *link.Link
}

// What a Reader returns instead of a frame.
var (
	// ErrIncomplete asks for more bytes.
	ErrIncomplete = errors.New("the beginning of the frame is incomplete")
	// ErrForeign says that these bytes do not begin a frame of the protocol.
	ErrForeign = errors.New("the bytes are of another protocol")
)

// Reader reads the beginning of the next frame of one direction, of which there is at least one
// byte. After ErrIncomplete it gets the same bytes with more behind them. It judges as many bytes as
// there are, so that those of another protocol do not wait for more. A frame is read once, before
// any of it is passed on.
type Reader func(beginning []byte) (Frame, error)

// Protocol returns the readers of a new connection: of what clients send, and of what they receive.
type Protocol func() (up, down Reader)

// MostOpen bounds the requests of a connection that wait for their response. Some never get one, and
// only their body shows that, as Kafka's Produce with acks=0.
const MostOpen = 1 << 14

// Requests are those of a connection that have no response yet, in a protocol whose responses have
// the ID of their request but not its type. The zero value is ready for use.
type Requests struct {
	lock sync.Mutex
	open map[int32]int // ID to type
	// order has the IDs in the order of arrival, including some that have been answered.
	order []int32
}

// Sent records a request, before its bytes are passed on.
func (r *Requests) Sent(id int32, frameType int) {
	r.lock.Lock()
	defer r.lock.Unlock()
	for len(r.order) > 0 {
		first := r.order[0]
		if _, awaited := r.open[first]; awaited && len(r.order) < MostOpen {
			break
		}
		delete(r.open, first)
		r.order = r.order[1:]
	}
	if r.open == nil {
		r.open = map[int32]int{}
	}
	r.open[id] = frameType
	r.order = append(r.order, id)
}

// Answered returns the type of the request with this ID, and forgets the request. The type of one
// that was not recorded is Unknown.
func (r *Requests) Answered(id int32) (frameType int) {
	r.lock.Lock()
	defer r.lock.Unlock()
	frameType, known := r.open[id]
	if !known {
		return Unknown
	}
	delete(r.open, id)
	return frameType
}
