package rawgrpc

import (
	"bytes"
	"encoding/binary"
	"path"
	"strconv"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/grpc/codes"

	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
)

const (
	// frameHeaderBytes precede each frame of HTTP/2, and messageHeaderBytes each message of gRPC.
	frameHeaderBytes, messageHeaderBytes = 9, 5
	// maxCallBytes bounds the buffered bytes per call and direction, and maxTableBytes the HPACK table.
	maxCallBytes, maxTableBytes = 1 << 22, 1 << 20
)

// Ended receives a finished call, and the time at which its client would have given up, or zero.
type Ended func(c *tally.Conn, kind tally.Kind, call Call, deadline time.Time)

// Asked receives a call's request once that is complete, and returns a function for its end. failure names a status of
// gRPC other than OK, or is empty. The function is not called for a message of the method that never ends.
type Asked func(c *tally.Conn, method string, request []byte) (ended func(call Call, failure string))

type decoder struct {
	conn *tally.Conn
	// stream is the method whose calls never end, and streams has the IDs of those calls. Each of their messages counts as a request.
	stream  string
	streams map[uint32]bool
	kindOf  func(method string) tally.Kind
	asked   Asked
	ended   Ended
	calls   map[uint32]*observedCall
}

type observedCall struct {
	method            string
	request, response []byte
	// ended is the result of [Asked], or nil until the request is complete.
	ended func(Call, string)
	// status is the gRPC status in the trailers. It is empty if the call was reset.
	status string
}

// Decode returns the readers of a [tally.Decoder] for gRPC. It passes each finished call to ended. If the status is not
// OK, Decode records the failure itself, and omits the responses. Of the method named stream, it records only the requests.
func Decode(c *tally.Conn, stream string, kindOf func(method string) tally.Kind, asked Asked, ended Ended) (up, down tally.Reader) {
	d := &decoder{c, stream, map[uint32]bool{}, kindOf, asked, ended, map[uint32]*observedCall{}}
	requests, awaitsPreface := frames(d.noteRequest), true
	return func(data []byte) (int, error) {
		if !awaitsPreface {
			return requests(data)
		}
		switch n := min(len(data), len(http2.ClientPreface)); {
		case string(data[:n]) != http2.ClientPreface[:n]:
			return 0, framing.ErrForeign
		case n < len(http2.ClientPreface):
			return 0, framing.ErrIncomplete
		}
		awaitsPreface = false
		return len(http2.ClientPreface), nil
	}, frames(d.noteResponse)
}

// frames returns a reader that passes each frame to note. A header block and its continuations count as one frame.
func frames(note func(http2.Frame)) tally.Reader {
	var source bytes.Reader
	framer := http2.NewFramer(nil, &source)
	framer.ReadMetaHeaders = hpack.NewDecoder(4096, nil)
	framer.ReadMetaHeaders.SetAllowedMaxDynamicTableSize(maxTableBytes)
	return func(data []byte) (int, error) {
		end := 0
		for continues := true; continues; {
			if len(data) < end+frameHeaderBytes {
				return 0, framing.ErrIncomplete
			}
			kind, flags := http2.FrameType(data[end+3]), http2.Flags(data[end+4])
			continues = (kind == http2.FrameHeaders || kind == http2.FrameContinuation) && !flags.Has(http2.FlagHeadersEndHeaders)
			end += frameHeaderBytes + int(binary.BigEndian.Uint32(data[end:])>>8)
		}
		if len(data) < end {
			return 0, framing.ErrIncomplete
		}
		source.Reset(data[:end])
		frame, err := framer.ReadFrame()
		if err == nil {
			note(frame)
		}
		return end, err
	}
}

func (d *decoder) noteRequest(frame http2.Frame) {
	id := frame.Header().StreamID
	call := d.calls[id]
	switch frame := frame.(type) {
	case *http2.MetaHeadersFrame:
		switch method := path.Base(frame.PseudoValue("path")); {
		case call != nil || len(d.calls)+len(d.streams) >= framing.MaxInFlight:
		case method == d.stream:
			d.streams[id] = true
		default:
			d.begin(id, method, deadlineOf(frame))
		}
	case *http2.DataFrame:
		if d.streams[id] && len(frame.Data()) > 0 {
			d.conn.Ask(d.kindOf(d.stream))
			d.asked(d.conn, d.stream, nil)
		}
		if call != nil && len(call.request) < maxCallBytes {
			call.request = append(call.request, frame.Data()...)
		}
		if call != nil && frame.StreamEnded() {
			d.completeRequest(call)
		}
	case *http2.RSTStreamFrame:
		d.conn.Respond(uint64(id), nil)
	}
}

// completeRequest passes a request to d.asked, once.
func (d *decoder) completeRequest(call *observedCall) {
	if call.ended == nil {
		call.ended = d.asked(d.conn, call.method, append(messagesOf(call.request), nil)[0])
	}
}

func (d *decoder) noteResponse(frame http2.Frame) {
	id := frame.Header().StreamID
	call := d.calls[id]
	if call == nil {
		return
	}
	switch frame := frame.(type) {
	case *http2.DataFrame:
		if len(call.response) < maxCallBytes {
			call.response = append(call.response, frame.Data()...)
		}
	case *http2.MetaHeadersFrame:
		for _, f := range frame.Fields {
			if f.Name == "grpc-status" {
				call.status = f.Value
				d.conn.Respond(uint64(id), nil)
			}
		}
	case *http2.RSTStreamFrame:
		d.conn.Respond(uint64(id), nil)
	}
}

var timeoutUnits = map[byte]time.Duration{
	'H': time.Hour, 'M': time.Minute, 'S': time.Second, 'm': time.Millisecond, 'u': time.Microsecond, 'n': time.Nanosecond,
}

// deadlineOf returns the deadline of a call that begins now, or zero.
func deadlineOf(headers *http2.MetaHeadersFrame) time.Time {
	for _, f := range headers.Fields {
		if last := len(f.Value) - 1; f.Name == "grpc-timeout" && last > 0 {
			if n, err := strconv.Atoi(f.Value[:last]); err == nil {
				return time.Now().Add(time.Duration(n) * timeoutUnits[f.Value[last]])
			}
		}
	}
	return time.Time{}
}

func (d *decoder) begin(id uint32, method string, deadline time.Time) {
	call, kind := &observedCall{method: method}, d.kindOf(method)
	d.calls[id] = call
	d.conn.Await(uint64(id), kind, func([]byte) {
		delete(d.calls, id)
		status, err := strconv.ParseUint(call.status, 10, 32)
		code := codes.Code(status)
		timedOut := err != nil || code == codes.DeadlineExceeded || code == codes.Canceled
		ended := Call{Method: method, Request: append(messagesOf(call.request), nil)[0]}
		var failure string
		switch {
		case timedOut:
			failure = "no response in time"
		case code != codes.OK:
			failure = "the gRPC status " + code.String()
		default:
			ended.Answers = messagesOf(call.response)
		}
		if mayCancel := timedOut && kind.Role == tally.Receive; failure != "" && !mayCancel { // A client may end a long poll at any time.
			d.conn.Fail(kind, tally.Code{Name: failure})
		}
		d.completeRequest(call)
		call.ended(ended, failure)
		d.ended(d.conn, kind, ended, deadline)
	})
}

// messagesOf returns the messages of one direction of a call, up to the first that is compressed or incomplete.
func messagesOf(data []byte) (messages [][]byte) {
	for len(data) >= messageHeaderBytes && data[0] == 0 {
		end := messageHeaderBytes + uint64(binary.BigEndian.Uint32(data[1:]))
		if end > uint64(len(data)) {
			break
		}
		messages, data = append(messages, data[messageHeaderBytes:end]), data[end:]
	}
	return messages
}
