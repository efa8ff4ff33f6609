package explore

import (
	"bytes"
	"math/rand/v2"
	"sync"
	"time"
)

const (
	maxLog = 128 << 10
	// One in lagOneIn writes of a lagging log takes up to maxLogLag, which is about one round trip.
	lagOneIn  = 4
	maxLogLag = 4 * time.Millisecond
)

// clientLog keeps the beginning of a client's log.
type clientLog struct {
	// lags makes some writes slow, as a full pipe does. Clients log while they recover or close, so that widens their races.
	lags bool

	mu   sync.Mutex
	text bytes.Buffer
}

func (l *clientLog) Write(p []byte) (int, error) {
	if l.lags && rand.N(lagOneIn) == 0 {
		time.Sleep(rand.N(maxLogLag))
	}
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
