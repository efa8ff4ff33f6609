package explore

import (
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv"
)

const maxLog = 128 << 10

// clientLog keeps the beginning of a client's log.
type clientLog struct {
	testenv.Log
	size atomic.Int64
}

func (l *clientLog) Write(p []byte) (int, error) {
	if before := l.size.Add(int64(len(p))) - int64(len(p)); before < maxLog {
		return l.Log.Write(p)
	}
	return len(p), nil
}
