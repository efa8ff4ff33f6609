package link

// Reset resets all open connections and returns how many there were. Connections that one side
// has already ended are reset, but not counted.
func (l *Link) Reset() int {
	return l.eachOpen((*session).abort)
}

// End closes the connections that are open now in an orderly way, as a load balancer does: both
// sides read the end of the stream. A side that still sends is reset. It returns how many there
// were.
func (l *Link) End() int {
	return l.eachOpen((*session).hangUp)
}

// Silence swallows both directions of the connections that are open now, the ends of their
// streams included, and returns how many there were: as a firewall does that has forgotten them.
// New connections pass. The kernel still answers TCP's keep-alive probes.
func (l *Link) Silence() int {
	return l.eachOpen(func(s *session) bool { return !s.silent.Swap(true) })
}

// ForgetSilent resets the connections that were silenced.
func (l *Link) ForgetSilent() {
	l.eachOpen(func(s *session) bool { return s.silent.Load() && s.abort() })
}

// eachOpen does something to every session, and returns how many it did it to of which no side
// had ended.
func (l *Link) eachOpen(act func(s *session) bool) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := 0
	for s := range l.sessions {
		open := !s.up.ended.Load() && !s.down.ended.Load()
		if act(s) && open {
			n++
		}
	}
	return n
}

// hangUp ends both streams of a session. One that has not reached its target is reset, and to a
// silent one no end comes through.
func (s *session) hangUp() bool {
	if s.silent.Load() {
		return false
	}
	if !s.connected() {
		return s.abort()
	}
	if s.ended.Swap(true) {
		return false
	}
	s.countLoss()
	s.end() // what a delay holds back is dropped
	_ = s.client.CloseWrite()
	_ = s.target.CloseWrite()
	s.link.unsettled.Store(true)
	s.nudge()
	return true
}
