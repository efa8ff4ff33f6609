package rawgrpc

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"path"
	"strconv"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/grpc/codes"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/requestlog"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
)

const (
	// frameHeaderBytes precede each frame of HTTP/2, and messageHeaderBytes each message of gRPC.
	frameHeaderBytes, messageHeaderBytes = 9, 5
	// maxCallBytes bounds the buffered bytes per call and direction, and maxTableBytes the HPACK table.
	maxCallBytes, maxTableBytes = 1 << 22, 1 << 20
	// maxTransit exceeds the time that a request takes from its client to the link.
	maxTransit = 500 * time.Millisecond
)

// Service describes the calls of a protocol to [Decode].
type Service struct {
	// Stream is the method whose calls never end. Each message that a client sends in them counts as a request.
	Stream    string
	KindOf    func(method string) tally.Kind
	SubjectOf func(method string, request []byte) requestlog.Subject
	// Asked receives a call whose request is complete. If its connection is lost, Ended does not follow.
	Asked func(c *tally.Conn, kind tally.Kind, call Call)
	// Ended receives a finished call, and the time at which its client would have given up, or zero. If the status of gRPC
	// is not OK, the call has no responses, and its failure is already counted.
	Ended func(c *tally.Conn, kind tally.Kind, call Call, deadline time.Time) requestlog.Result
}

type decoder struct {
	Service
	conn *tally.Conn
	// streams has the IDs of the calls of [Service.Stream].
	streams map[uint32]bool
	calls   map[uint32]*observedCall
}

type observedCall struct {
	method            string
	request, response []byte
	pending           *tally.Request
	// isComplete says that pending has its subject.
	isComplete bool
	// isReset says that the client has reset the call.
	isReset bool
	// status is the gRPC status in the trailers. It is empty if the call was reset.
	status string
}

// Decode returns the readers of a [tally.Decoder] for gRPC.
func Decode(c *tally.Conn, s Service) (up, down tally.Reader) {
	d := &decoder{Service: s, conn: c, streams: map[uint32]bool{}, calls: map[uint32]*observedCall{}}
	requests := frames(d.noteRequest)
	awaitsPreface := true
	return func(data []byte) (int, error) {
		if !awaitsPreface {
			return requests(data)
		}
		preface, err := readPreface(data)
		awaitsPreface = err != nil
		return preface.Bytes, err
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
			kind := http2.FrameType(data[end+3])
			flags := http2.Flags(data[end+4])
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
		case method == d.Stream:
			d.streams[id] = true
		default:
			d.begin(id, method, deadlineOf(frame))
		}
	case *http2.DataFrame:
		if d.streams[id] && len(frame.Data()) > 0 {
			d.conn.Ask(d.KindOf(d.Stream))
			d.conn.Note(d.KindOf(d.Stream), requestlog.Subject{}, requestlog.Result{})
		}
		if call != nil && len(call.request) < maxCallBytes {
			call.request = append(call.request, frame.Data()...)
		}
		if call != nil && frame.StreamEnded() {
			d.completeRequest(call)
		}
	case *http2.RSTStreamFrame:
		if call != nil {
			call.isReset = true
		}
		d.conn.Respond(tally.ID{Number: uint64(id)}, nil)
	}
}

// completeRequest gives a request its subject, and passes it to the service, once.
func (d *decoder) completeRequest(call *observedCall) {
	if !call.isComplete {
		call.isComplete = true
		asked := Call{Method: call.method, Request: firstMessageOf(call.request)}
		call.pending.About(d.SubjectOf(call.method, asked.Request), requestlog.Position{})
		d.Asked(d.conn, d.KindOf(call.method), asked)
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
				d.conn.Respond(tally.ID{Number: uint64(id)}, nil)
			}
		}
	case *http2.RSTStreamFrame:
		d.conn.Respond(tally.ID{Number: uint64(id)}, nil)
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
	call := &observedCall{method: method}
	kind := d.KindOf(method)
	d.calls[id] = call
	call.pending = d.conn.Await(tally.ID{Number: uint64(id)}, kind, func(q *tally.Request, _ []byte) {
		delete(d.calls, id)
		status, err := strconv.ParseUint(call.status, 10, 32)
		code := codes.Code(status)
		timedOut := err != nil || code == codes.DeadlineExceeded || code == codes.Canceled
		ended := Call{Method: method, Request: firstMessageOf(call.request)}
		var failure string
		switch {
		case timedOut:
			failure = "no response in time"
		case code != codes.OK:
			failure = "the gRPC status " + code.String()
		default:
			ended.Answers = messagesOf(call.response)
		}
		mayCancel := timedOut && kind.Role == tally.Receive // A client may end a long poll at any time.
		if failure != "" && !mayCancel {
			d.conn.Fail(kind, tally.Code{Name: failure})
		}
		d.completeRequest(call)
		result := d.Ended(d.conn, kind, ended, deadline)
		result.Error = cmp.Or(failure, result.Error)
		// A client also resets a call at its deadline, which is not a cancellation. The link computes that deadline
		// from the arrival of the request, so it may be up to maxTransit later than the client's.
		if call.isReset && (deadline.IsZero() || time.Until(deadline) > maxTransit) {
			result.Error = requestlog.Canceled
		}
		q.End(result)
	})
}

// firstMessageOf returns the first of [messagesOf], or nil if there is none.
func firstMessageOf(data []byte) []byte { return append(messagesOf(data), nil)[0] }

// messagesOf returns the messages of one direction of a call, up to the first that is compressed or incomplete.
func messagesOf(data []byte) (messages [][]byte) {
	for len(data) >= messageHeaderBytes && data[0] == 0 {
		end := messageHeaderBytes + uint64(binary.BigEndian.Uint32(data[1:]))
		if end > uint64(len(data)) {
			break
		}
		messages = append(messages, data[messageHeaderBytes:end])
		data = data[end:]
	}
	return messages
}
