package link

// Conn is a client's connection through a link, as its filters see it.
type Conn interface {
	// Done is closed when the connection is over: then a filter need not hold anything back any
	// longer, and everything that it passes on is discarded.
	Done() <-chan struct{}
	// Reset resets both sides, like a network fault.
	Reset()
	// HangUp closes both sides in an orderly way, as a load balancer does.
	HangUp()
	// Touched notes an effect of a fault in the link's Traffic.
	Touched()
	// IsOfClient reports whether a client reaches the target through it. That excludes the connections of the harness
	// and the silenced ones, and from their first bytes on those of nodes.
	IsOfClient() bool
	// CountError adds an error response to the link's Clients.
	CountError()
	// ExpectNoResponse says that the client works although the target never responds, as with Kafka's acks=0.
	ExpectNoResponse()
}

// Filter receives all bytes of one direction of a connection, in order and on one goroutine.
type Filter interface {
	// Pass receives the next bytes. The caller may reuse the slice when Pass returns, and reads
	// no further bytes before that.
	Pass(data []byte)
	// End is called when the source has ended. It returns once the filter has passed on all
	// remaining bytes, or the connection is over.
	End()
}

// Inspector creates the filters of a new connection. They pass bytes on by calling nextUp and
// nextDown, each of which may be used by one goroutine at a time. The link's delay and throttle
// come after the filters.
type Inspector func(c Conn, nextUp, nextDown func([]byte)) (up, down Filter)

// Unchanged is the inspector that passes all bytes on.
func Unchanged(_ Conn, nextUp, nextDown func([]byte)) (up, down Filter) {
	return passing(nextUp), passing(nextDown)
}

type passing func([]byte)

func (p passing) Pass(data []byte) { p(data) }
func (passing) End()               {}

// Inspect sets the filters for connections that are accepted from now on. Nil removes them.
func (l *Link) Inspect(inspect Inspector) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.inspect = inspect
}

// Done implements Conn.
func (s *session) Done() <-chan struct{} { return s.life.Done() }

// Reset implements Conn.
func (s *session) Reset() { s.abort() }

// HangUp implements Conn.
func (s *session) HangUp() { s.hangUp() }

// Touched implements Conn.
func (s *session) Touched() { s.clients.harmed.note() }

// IsOfClient implements Conn.
func (s *session) IsOfClient() bool {
	return s.clients == &s.link.clients && !s.dialogue.ofNode.Load() && !s.silent.Load()
}

// CountError implements Conn.
func (s *session) CountError() { s.clients.harm(&s.clients.errors, 1) }

// ExpectNoResponse implements Conn.
func (s *session) ExpectNoResponse() { s.dialogue.oneWay.Store(true) }
