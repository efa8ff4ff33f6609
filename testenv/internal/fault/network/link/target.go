package link

import (
	"sync"
	"time"
)

// DialFailure is a dial of the target that has failed. The zero value means that none has.
type DialFailure struct {
	At  time.Time
	Err error
}

// dialLog keeps the first failure of a link's own dials.
type dialLog struct {
	mu    sync.Mutex
	first DialFailure
}

func (d *dialLog) note(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.first.Err == nil {
		d.first = DialFailure{At: time.Now(), Err: err}
	}
}

// FirstDialFailure returns the first time that the link could not reach its target for a client.
func (l *Link) FirstDialFailure() DialFailure {
	l.dials.mu.Lock()
	defer l.dials.mu.Unlock()
	return l.dials.first
}
