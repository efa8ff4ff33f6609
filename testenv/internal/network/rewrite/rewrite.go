// Package rewrite replaces the addresses that brokers advertise with those of one test's links, so
// that any number of tests can share a cluster, each with its own network faults.
//
// It is the layer of a link next to the broker: frame faults see responses after the rewrite.
package rewrite

import (
	"encoding/binary"

	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

// Routes maps each advertised host:port to the host:port that replaces it.
type Routes map[string]string

// Func rewrites one whole frame, including its size prefix. It must not modify or keep its argument,
// and returns a frame that it does not understand unchanged.
type Func func(frame []byte) []byte

// Responses returns inner with every frame from the broker rewritten first. A nil rewrite adds nothing.
// A stream that does not consist of size-prefixed frames, such as TLS, passes unchanged.
func Responses(inner link.Inspector, rewrite Func) link.Inspector {
	if rewrite == nil {
		return inner
	}
	return func(c link.Conn, nextUp, nextDown func([]byte)) (up, down link.Filter) {
		up, down = inner(c, nextUp, nextDown)
		return up, &filter{next: down, rewrite: rewrite}
	}
}

// filter splits a stream into frames.
type filter struct {
	next    link.Filter
	rewrite Func
	// partial is the beginning of a frame.
	partial []byte
	foreign bool
}

// Pass implements link.Filter.
func (f *filter) Pass(data []byte) {
	buffered := f.partial != nil
	if buffered {
		data, f.partial = append(f.partial, data...), nil
	}
	for len(data) > 0 {
		if f.foreign = f.foreign || data[0] >= framing.MostBytes>>24; f.foreign {
			f.next.Pass(data)
			return
		}
		size := framing.SizeBytes
		if len(data) >= size {
			size += int(binary.BigEndian.Uint32(data))
		}
		if len(data) < size {
			if f.partial = data; !buffered {
				f.partial = append([]byte(nil), data...)
			}
			return
		}
		f.next.Pass(f.rewrite(data[:size:size]))
		data = data[size:]
	}
}

// End implements link.Filter.
func (f *filter) End() {
	if f.partial != nil {
		f.next.Pass(f.partial)
		f.partial = nil
	}
	f.next.End()
}
