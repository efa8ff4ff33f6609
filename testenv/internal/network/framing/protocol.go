package framing

import (
	"errors"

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
