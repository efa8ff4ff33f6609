package link

// Reset resets all open connections and returns how many there were. Connections that one side
// has already ended are reset, but not counted.
func (l *Link) Reset() int {
	return l.eachOpen(func(s *session) bool { return s.hit().abort() })
}

// End gracefully closes the open connections, as a load balancer does, and returns their number. Both sides read EOF. A
// side that keeps sending is reset.
func (l *Link) End() int {
	return l.eachOpen(func(s *session) bool { return s.hit().hangUp() })
}

// SetEnding begins or stops closing all connections gracefully: the open ones as End does, and each new one as soon as it is
// accepted. A Cut or a Refuse takes precedence.
func (l *Link) SetEnding(ending bool) {
	l.mu.Lock()
	l.ending = ending
	l.mu.Unlock()
	if ending {
		l.End()
	}
}

// Silence drops everything on the open connections, including EOF, like a firewall that has lost their state, and returns
// their number. New connections work. The kernel still responds to TCP keep-alive probes.
func (l *Link) Silence() int {
	return l.eachOpen(func(s *session) bool { return !s.silent.Swap(true) })
}

// ForgetSilent resets the connections that were silenced.
func (l *Link) ForgetSilent() {
	l.eachOpen(func(s *session) bool { return s.silent.Load() && s.abort() })
}

// eachOpen calls act for every session, and counts the fully open sessions for which act returned true.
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

// hangUp closes both streams of a session. It resets a session that has not reached its target, and ignores a silenced
// one.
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
	s.countLossIfOpen()
	s.end() // drops the delayed bytes
	_ = s.client.CloseWrite()
	_ = s.target.CloseWrite()
	s.link.unsettled.Store(true)
	s.nudge()
	return true
}
