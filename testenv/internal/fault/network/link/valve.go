package link

import "github.com/brokerfault/brokerfault/testenv/internal/support/valve"

// SetValve makes the clients' bytes pass through v before any filter sees them. Held bytes block only their own connection.
// If v drops them, the connection is reset, so that the target rolls back and frees its locks. Neither counts as harm.
func (l *Link) SetValve(v *valve.Valve) { l.valve.Store(v) }

// passesValve blocks while the valve holds the client's next bytes, and reports whether they may continue.
func (s *session) passesValve() bool {
	v := s.link.valve.Load()
	if v == nil || !s.IsOfClient() || v.Pass(s.Done()) {
		return true
	}
	if s.life.Err() == nil {
		s.counted.Store(true)
		s.abort()
	}
	return false
}
