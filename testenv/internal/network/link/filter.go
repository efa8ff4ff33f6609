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
	// Touched adds an effect of a fault to the link's Counts.
	Touched()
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

// Inspect sets the filters for connections that are accepted from now on. Nil removes them.
func (l *Link) Inspect(inspect Inspector) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.inspect = inspect
}

// Done implements Conn.
func (s *session) Done() <-chan struct{} { return s.life.Done() }

// Reset implements Conn.
func (s *session) Reset() { s.abort(&s.link.counts.reset) }

// HangUp implements Conn.
func (s *session) HangUp() { s.hangUp() }

// Touched implements Conn.
func (s *session) Touched() {
	s.clients.harmed.note()
	s.link.counts.touched.Add(1)
}
