package link

import (
	"maps"
	"sync"
	"time"
)

// maxPauses bounds a series whose steps keep changing, as with messages of many sizes.
const maxPauses = 64

// Losses loses the requests of an unknown protocol, or their responses: it drops one, and resets its connection. A response is
// the first data from the target after data from the client. The zero value loses nothing until Begin.
//
// Which request commits a write is unknown, so a series loses each [step] the first time that it occurs. A dialogue can then
// only finish once each of its steps has been lost, whatever other traffic the link has.
//
// After a loss, the series pauses until [Losses.Resume], so that the client can reconnect and finish its work, and its
// back-off does not grow. Repeats are lost during a pause too, because only a new connection shows where their run begins.
type Losses struct {
	mu sync.Mutex
	// series is the latest series, or nil.
	series *series
	// repeats is the result of [Losses.Repeats].
	repeats int64
}

// Progress is how far a series has got.
type Progress struct {
	// Lost counts the losses. Setbacks counts those after which the series has to be watched anew. The others come after
	// maxPauses, and no longer pause it.
	Lost, Setbacks int
	// Passed counts the requests or responses that were not lost.
	Passed int64
}

type series struct {
	Progress

	of Direction
	// depth is how many repeats of a run are lost.
	depth              int
	isActive, isPaused bool
	pauses             int
	// isFatal has the steps that were lost, and says whether the client has restarted after that. latest is the last of them.
	isFatal map[step]bool
	latest  step
}

// Begin starts a series, which continues until End. It loses requests if of is [Up], and otherwise responses. In a run of
// requests that look the same, it loses the first one and depth further ones.
func (l *Losses) Begin(of Direction, depth int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.series = &series{of: of, depth: depth, isActive: true, isFatal: map[step]bool{}}
}

// Repeats returns how many requests have looked like the one before them, apart from polls. It also counts without a series.
func (l *Losses) Repeats() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.repeats
}

// update changes the latest series, and returns its progress.
func (l *Losses) update(change func(*series)) Progress {
	l.mu.Lock()
	defer l.mu.Unlock()
	change(l.series)
	return l.series.Progress
}

// Progress returns the progress of the latest series. Like the following methods, it needs an earlier call of Begin.
func (l *Losses) Progress() Progress { return l.update(func(*series) {}) }

// Resume ends the pause after a loss.
func (l *Losses) Resume() { l.update(func(s *series) { s.isPaused = false }) }

// End ends the series.
func (l *Losses) End() Progress { return l.update(func(s *series) { s.isActive = false }) }

// NoteRestart records that the client has restarted since the latest loss.
func (l *Losses) NoteRestart() {
	l.update(func(s *series) {
		if s.Lost > 0 {
			s.isFatal[s.latest] = true
		}
	})
}

// RepeatSurvived makes the series lose those steps again after which the client has not restarted.
func (l *Losses) RepeatSurvived() {
	l.update(func(s *series) {
		maps.DeleteFunc(s.isFatal, func(_ step, isFatal bool) bool { return !isFatal })
		s.pauses = 0
	})
}

// Inspect is the [Inspector] that loses the requests or responses.
func (l *Losses) Inspect(c Conn, nextUp, nextDown func([]byte)) (up, down Filter) {
	l.mu.Lock()
	defer l.mu.Unlock()
	w := &watchedConn{Conn: c, losses: l, openedIn: l.series}
	filter := func(d Direction, next func([]byte)) passing {
		return func(data []byte) {
			if w.loses(d, data) {
				c.Reset()
				return
			}
			next(data)
		}
	}
	return filter(Up, nextUp), filter(Down, nextDown)
}

// watchedConn is a connection that may lose data. The mutex of losses guards it.
type watchedConn struct {
	Conn

	losses *Losses
	// openedIn is the series that was the latest when the connection was opened.
	openedIn *series
	trail    trail
	// isAsked says that the latest request has no response yet.
	isAsked bool
}

// loses notes the data of one direction, and reports whether to lose it.
func (w *watchedConn) loses(d Direction, data []byte) bool {
	l := w.losses
	l.mu.Lock()
	defer l.mu.Unlock()
	isCandidate := d == Up || w.isAsked
	w.isAsked = d == Up
	switch {
	case d == Down:
		w.trail.activeAt = time.Now()
	case w.trail.advance(data):
		l.repeats++
	}
	s := l.series
	if s == nil || !s.isActive || s.of != d {
		return false
	}
	return isCandidate && w.IsOfClient() && s.loses(w.trail.latest, w.openedIn != s)
}

// loses reports whether to lose a step. isOld says that its connection is older than the series. A run on such a connection
// may have begun at any time, so it is ended.
func (s *series) loses(next step, isOld bool) bool {
	_, wasLost := s.isFatal[next]
	isRepeat := next.repeat > 0
	isDue := !wasLost && !s.isPaused
	if isRepeat {
		isDue = isOld || !wasLost && next.repeat <= s.depth
	}
	if !isDue {
		s.Passed++
		return false
	}
	s.Lost++
	s.latest = next
	if !wasLost {
		s.isFatal[next] = false
	}
	switch {
	case isRepeat:
		s.Setbacks++
	case s.pauses < maxPauses:
		s.Setbacks++
		s.pauses++
		s.isPaused = true
	}
	return true
}
