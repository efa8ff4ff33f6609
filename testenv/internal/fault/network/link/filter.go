package link

// Conn is a client's connection through a link, as its filters see it.
type Conn interface {
	// Done is closed when the connection has ended. A filter can then stop holding bytes back, because its output is
	// discarded.
	Done() <-chan struct{}
	// Reset resets both sides, like a network fault.
	Reset()
	// HangUp closes both sides gracefully, as a load balancer does.
	HangUp()
	// Touched records in the link's Traffic that a fault affected the connection.
	Touched()
	// IsOfClient reports whether this connection links a client to the target. It is false for the harness's connections,
	// for silenced ones, and, once they have sent bytes, for those of nodes.
	IsOfClient() bool
	// CountError adds an error response to the link's Clients. isDenial adds it to [Clients.Denials] too.
	CountError(isDenial bool)
	// CountLoss adds the connection to [Clients.Lost], even if the client has closed it first.
	CountLoss()
	// CountTransfer adds a request that sends messages, or asks for some, to the link's Clients.
	CountTransfer()
	// ExpectNoResponse declares that the client is working even if the target never responds, as with Kafka's acks=0.
	ExpectNoResponse()
	// Condition returns what the link has done to the connection, and is doing to it now.
	Condition() Condition
}

// Condition says how faults affect a connection.
type Condition struct {
	// Hits counts how often a fault has acted on a frame of the connection, or has ended it.
	Hits int64
	// IsDisturbed means that the link drops, delays or throttles its bytes, and DropsResponses that the client gets none.
	IsDisturbed, DropsResponses bool
	// IsOfWitness means that it was opened while a witness ran (see [Link.SetWitnessing]).
	IsOfWitness bool
	// IsLost means that a fault or the target has ended it before the client closed it.
	IsLost bool
}

// Filter receives all bytes of one direction of a connection, in order and on one goroutine.
type Filter interface {
	// Pass receives the next bytes. The caller may reuse the slice when Pass returns, and reads
	// no further bytes before that.
	Pass(data []byte)
	// End is called when the source has ended. It returns once the filter has forwarded all remaining bytes, or the
	// connection is over.
	End()
}

// Inspector creates the filters of a new connection. They forward bytes by calling nextUp and nextDown, each of which may
// be used by one goroutine at a time. The link's delay and throttle come after the filters.
type Inspector func(c Conn, nextUp, nextDown func([]byte)) (up, down Filter)

// Unchanged is the inspector that forwards all bytes.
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

func (s *session) Done() <-chan struct{} { return s.life.Done() }

func (s *session) Reset() { s.hit().abort() }

func (s *session) HangUp() { s.hit().hangUp() }

func (s *session) Touched() { s.hit().clients.harmed.note() }

// hit adds to [Condition.Hits], and returns s.
func (s *session) hit() *session {
	s.hits.Add(1)
	return s
}

func (s *session) Condition() Condition {
	dropsResponses := s.down.isDropping() || s.down.lost.Load()
	return Condition{
		Hits: s.hits.Load(), IsDisturbed: dropsResponses || s.up.isDropping() || s.link.shape.Load().active(),
		DropsResponses: dropsResponses, IsOfWitness: s.dialogue.ofWitness, IsLost: s.isLost.Load(),
	}
}

func (s *session) IsOfClient() bool {
	return s.clients == &s.link.clients && !s.dialogue.ofNode.Load() && !s.silent.Load()
}

func (s *session) CountError(isDenial bool) {
	s.clients.harm(&s.clients.errors, 1)
	if isDenial {
		s.clients.denials.Add(1)
	}
}

func (s *session) CountTransfer() { s.clients.transfers.Add(1) }

func (s *session) ExpectNoResponse() { s.dialogue.oneWay.Store(true) }
