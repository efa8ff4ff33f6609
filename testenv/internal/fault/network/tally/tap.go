package tally

import (
	"bytes"
	"cmp"
	"errors"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/requestlog"
)

// Reader reads the first frame of one direction, and returns its length. It must not keep the bytes. It returns
// [framing.ErrIncomplete] for a part of a frame. After any other error, the connection is no longer read.
type Reader func(data []byte) (length int, err error)

// Decoder returns the readers of a new connection: of what the client sends, and of what it receives. They never run
// concurrently.
type Decoder func(c *Conn) (up, down Reader)

// At returns a decoder that notes the name of the node behind the link.
func (d Decoder) At(node string) Decoder {
	return func(c *Conn) (up, down Reader) {
		c.node = node
		return d(c)
	}
}

// Of returns a decoder for the links of one instance of a service. Zero stands for the links that all other clients use.
func (d Decoder) Of(instance int) Decoder {
	return func(c *Conn) (up, down Reader) {
		c.instance = instance
		return d(c)
	}
}

// Whole returns the reader that passes each whole frame of a size-prefixed protocol to a function.
func Whole(read framing.Reader, handle func(whole []byte, f framing.Frame)) Reader {
	var begun framing.Frame
	return func(data []byte) (_ int, err error) {
		if begun.Bytes == 0 {
			f, err := read(data)
			if err != nil {
				return 0, err
			}
			begun = f
		}
		if len(data) < begun.Bytes {
			return 0, framing.ErrIncomplete
		}
		f := begun
		begun = framing.Frame{}
		handle(data[:f.Bytes], f)
		return f.Bytes, nil
	}
}

// Tap returns an inspector that decodes and counts the clients' traffic, and passes it to inner. If t is nil, only
// error responses are counted, by the link.
func (t *Tally) Tap(decode Decoder, inner link.Inspector) link.Inspector {
	return func(conn link.Conn, nextUp, nextDown func([]byte)) (up, down link.Filter) {
		if !conn.IsOfClient() {
			return inner(conn, nextUp, nextDown)
		}
		c := t.newConn(conn)
		readUp, readDown := decode(c)
		requests := &side{conn: c, read: readUp}
		responses := &side{conn: c, read: readDown}
		// A response is counted before the client can react to it.
		requests.next, down = inner(conn, nextUp, func(data []byte) {
			responses.decode(data)
			nextDown(data)
		})
		return requests, down
	}
}

// side decodes one direction of a connection. The request side is also a [link.Filter], which passes its data to s.next.
type side struct {
	conn *Conn
	read Reader
	next link.Filter
	// partial holds the beginning of an incomplete frame.
	partial bytes.Buffer
}

func (s *side) Pass(data []byte) {
	s.decode(data)
	s.next.Pass(data)
}

func (s *side) End() {
	s.conn.mu.Lock()
	s.conn.end()
	s.conn.mu.Unlock()
	s.next.End()
}

func (s *side) decode(data []byte) {
	c := s.conn
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.unreadable {
		return
	}
	if !c.hasBegun {
		c.begin()
		c.isEncrypted = len(data) > 0 && data[0] == link.TLSHandshake
	}
	s.partial.Write(data)
	for s.partial.Len() > 0 {
		length, err := s.read(s.partial.Bytes())
		switch {
		case errors.Is(err, framing.ErrIncomplete):
			return
		case err != nil:
			c.stopReading()
			return
		}
		s.partial.Next(length)
	}
}

// Conn records what a [Decoder] has read on one connection.
type Conn struct {
	tally *Tally
	link  link.Conn
	node  string
	// instance is the argument of [Decoder.Of].
	instance int

	// mu is held while a reader runs.
	mu sync.Mutex
	// open has the pending requests of each ID, the oldest first, and awaited is their number.
	open       map[ID][]*Request
	awaited    int
	unreadable bool
	hasBegun   bool
	// log is nil unless the connection is a client's.
	log                                *requestlog.Conn
	isOfWitness, isEncrypted, isClosed bool
	// asked is when the request whose response is being read was sent. It is zero outside of [Conn.Respond].
	asked time.Time
}

func (t *Tally) newConn(conn link.Conn) *Conn {
	return &Conn{tally: t, link: conn, open: map[ID][]*Request{}}
}

// Node returns the argument of [Decoder.At], or "".
func (c *Conn) Node() string { return c.node }

// begin is called for the first bytes, which show whether the connection is that of a broker node.
func (c *Conn) begin() {
	c.hasBegun = true
	if c.tally != nil && c.link.IsOfClient() {
		c.log = c.tally.Log.Open(c.node, c.link)
		c.isOfWitness = c.link.Condition().IsOfWitness
	}
}

func (c *Conn) end() {
	c.endAll(requestlog.ConnectionEnded)
	c.forgetConsumers()
	c.disconnectMembers()
	c.closeLog()
}

// stopReading is called for bytes that the decoder cannot read.
func (c *Conn) stopReading() {
	c.unreadable = true
	what := "unreadable bytes"
	effect := "the rest of the connection is not logged"
	if c.isEncrypted {
		what = "TLS"
		effect = "it hides the requests of its connection"
	}
	c.Note(Kind{Name: what}, requestlog.Subject{Options: effect}, requestlog.Result{})
	c.loseTrack()
	c.closeLog()
	c.update(func(t *Tally, _ time.Time) { t.summary.Unreadable = true })
}

func (c *Conn) closeLog() {
	c.isClosed = true
	if c.IsLogged() {
		c.tally.mu.Lock()
		defer c.tally.mu.Unlock()
		c.log.Close()
		c.tally.mergeUses(c)
	}
}

// IsLogged reports whether the subjects of the connection's requests are recorded. If not, a decoder need not read them.
func (c *Conn) IsLogged() bool { return c.log != nil }

// update changes the tally, unless the connection belongs to a broker node or is silenced (see [link.Conn.IsOfClient]).
func (c *Conn) update(change func(t *Tally, now time.Time)) {
	if c.tally != nil && c.link.IsOfClient() {
		c.tally.mu.Lock()
		defer c.tally.mu.Unlock()
		change(c.tally, time.Now())
	}
}

// Succeed notes that a request has succeeded, at least in part.
func (c *Conn) Succeed(kind Kind) { c.SucceedAskedAt(kind, c.asked) }

// SucceedAskedAt is like [Conn.Succeed], for a response that has found no request. A zero time means now.
func (c *Conn) SucceedAskedAt(kind Kind, asked time.Time) {
	c.update(func(t *Tally, now time.Time) { t.noteSuccess(kind, cmp.Or(asked, now), now) })
}

// Fail notes an error in a response.
func (c *Conn) Fail(kind Kind, code Code) {
	if c.link.IsOfClient() {
		c.link.CountError(code.isDenial())
	}
	c.update(func(t *Tally, now time.Time) { t.noteError(kind, code, now) })
}

// FailByDeadline is like [Conn.Fail], for an error that says that too little of the request's time is left. If the
// request has the deadline of the test's wait, the wait has caused the error, which then counts only in [Tally.CutShort].
func (c *Conn) FailByDeadline(kind Kind, code Code, deadline time.Time) {
	const transit = 500 * time.Millisecond
	isOfWait := false
	c.update(func(t *Tally, _ time.Time) {
		isOfWait = !t.deadline.IsZero() && deadline.Sub(t.deadline).Abs() < transit
		if isOfWait {
			t.cutShort++
		}
	})
	if !isOfWait {
		c.Fail(kind, code)
	}
}

// CutShort notes the deadline of a wait's probe. It returns a function that reports whether that deadline has made a
// request fail since.
func (t *Tally) CutShort(deadline time.Time) func() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	before := t.cutShort
	t.deadline = deadline
	return func() bool {
		t.mu.Lock()
		defer t.mu.Unlock()
		return t.cutShort > before
	}
}
