package link

// Refuse resets each new connection as soon as it is accepted, until Admit. Open connections are
// not affected. As with a Cut the listener stays open, so no other program can take the port.
func (l *Link) Refuse() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.refusing = true
}

// Admit ends a Refuse.
func (l *Link) Admit() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.refusing = false
}

// Carries reports whether the connection from this client address is open through the link and
// has reached the target.
func (l *Link) Carries(client string) bool { return l.Upstream(client) != "" }
