package explore

import (
	"bytes"
	"sync"
)

const maxLog = 128 << 10

// clientLog keeps the beginning of a client's log.
type clientLog struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *clientLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.text.Len() < maxLog {
		l.text.Write(p)
	}
	return len(p), nil
}

func (l *clientLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}
