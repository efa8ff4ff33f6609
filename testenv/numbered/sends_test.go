package numbered

import (
	"context"
	"io"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

func TestProducerHasToResumeWholly(t *testing.T) {
	// The fault is over at second 10, and the check began after 5 messages. It is now second 20.
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	for name, tt := range map[string]struct {
		sends
		stalls bool
	}{
		"it works":            {sends{queued: 9, results: 9, lastAcknowledged: 9, acknowledgedAt: at(20), failedAt: at(11)}, false},
		"it delivers nothing": {sends{queued: 9, results: 9, lastAcknowledged: 3, acknowledgedAt: at(11), failedAt: at(20)}, true},
		"it was closed":       {sends{queued: 9, results: 9, acknowledgedAt: at(11), sentAt: at(11), failedAt: at(20)}, false},
		"its buffer is full":  {sends{queued: 5, results: 3, lastAcknowledged: 3, acknowledgedAt: at(8)}, true},
		"a part of it fails":  {sends{queued: 9, results: 9, lastAcknowledged: 9, acknowledgedAt: at(20), failedAt: at(19)}, true},
		"a part always fails": {sends{queued: 9, lastAcknowledged: 9, acknowledgedAt: at(20), failedAt: at(19), earlyFailures: 1}, false},
	} {
		assert.Equal(t, tt.stalls, tt.stall(at(10), at(20), 5) != nil, name)
	}
}

func TestOnlyALoopInTheBackgroundCanHaveGivenUp(t *testing.T) {
	endsWithFailure := func() bool {
		var log sendLog
		for range loopSends {
			log.finish(log.begin(), io.EOF)
		}
		return log.read().hasGivenUp(time.Now())
	}
	assert.False(t, endsWithFailure(), "the test's goroutine")
	_, _ = poll.Until(t.Context(), poll.Options{Budget: time.Minute}, func(context.Context) error {
		assert.False(t, endsWithFailure(), "a probe")
		return nil
	})
	var loop sync.WaitGroup
	loop.Go(func() { assert.True(t, endsWithFailure()) })
	loop.Wait()
}
