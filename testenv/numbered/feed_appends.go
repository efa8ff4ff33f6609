package numbered

import (
	"cmp"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// appendLog records, for each partition, the reference client's latest error and whether any append has succeeded. It is
// safe for concurrent use.
type appendLog struct {
	mu        sync.Mutex
	succeeded map[int]bool
	latest    map[int]error
	// failingSince is the time of the first error.
	failingSince time.Time
	// rejected is the latest error with a [store.RejectionError].
	rejected error
}

func (l *appendLog) note(partition int, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.succeeded == nil {
		l.succeeded = map[int]bool{}
		l.latest = map[int]error{}
	}
	l.succeeded[partition] = l.succeeded[partition] || err == nil
	l.latest[partition] = err
	if err != nil && l.failingSince.IsZero() {
		l.failingSince = time.Now()
	}
	if errors.As(err, new(*store.RejectionError)) {
		l.rejected = err
	}
}

func (l *appendLog) rejection() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.rejected
}

// check returns a harness error if no append to a partition has succeeded yet. The error ends a wait if the broker's
// rejection is not retriable, or if appends have failed for longer than limit.
func (l *appendLog) check(partition int, limit time.Duration) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.succeeded[partition] {
		return nil
	}
	cause := cmp.Or(l.latest[partition], errors.New("the broker has not responded"))
	err := evidence.OfHarness(fmt.Errorf("the reference client has appended nothing to partition %d: %w", partition, cause))
	rejection, isRejected := errors.AsType[*kerr.Error](cause)
	isFinal := isRejected && !rejection.Retriable || errors.As(cause, new(*store.RejectionError))
	keepsFailing := l.latest[partition] != nil && poll.Since(l.failingSince) > limit
	if isFinal || keepsFailing {
		return poll.Stop(err)
	}
	return err
}
