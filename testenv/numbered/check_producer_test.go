package numbered

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/goroutine"
	"github.com/brokerfault/brokerfault/testenv/internal/support/order"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

func TestProducerHasToResumeWholly(t *testing.T) {
	// The fault is over at second 10, and the check began after 5 messages. It is now second 20.
	at := func(second int64) sendResult { return sendResult{order.Place(second), time.Unix(second, 0)} }
	for name, tt := range map[string]struct {
		sends
		stalls bool
	}{
		"it works":            {sends{queued: 9, results: 9, lastAcknowledged: 9, success: at(20), failure: at(11)}, false},
		"it delivers nothing": {sends{queued: 9, results: 9, lastAcknowledged: 3, success: at(11), failure: at(20)}, true},
		"it was closed":       {sends{queued: 9, results: 9, success: at(11), sentAt: 11, failure: at(20)}, false},
		"its buffer is full":  {sends{queued: 5, results: 3, lastAcknowledged: 3, success: at(8)}, true},
		"a part of it fails":  {sends{queued: 9, results: 9, lastAcknowledged: 9, success: at(20), failure: at(19)}, true},
		"a part always fails": {sends{queued: 9, lastAcknowledged: 9, success: at(20), failure: at(19), earlyFailures: 1}, false},
	} {
		assert.Equal(t, tt.stalls, tt.stall(10, at(20).at, 5) != nil, name)
	}
}

func TestSendsOfOneInstantKeepTheirOrder(t *testing.T) {
	// In a script, ( begins a send, + acknowledges the oldest open one, - fails it, and | ends the fault.
	for script, hasWorked := range map[string]bool{
		"|(+": true, "(|+": false, "(+|": false, "|(-(+": true, "|((-+": false, "(+|(+": true, "(|(++": true,
	} {
		synctest.Test(t, func(t *testing.T) {
			var log sendLog
			var open []sendCall
			var faults lifecycle.Faults
			for _, step := range script {
				switch step {
				case '(':
					open = append(open, log.begin())
				case '|':
					faults.StartRecovery(nil, "fault")
				default:
					log.finish(open[0], map[rune]error{'-': assert.AnError}[step])
					open = open[1:]
				}
			}
			assert.Equal(t, hasWorked, log.read().workedAt > faults.OverAt(), script)
		})
	}
}

func TestOnlyALoopThatIsAtWorkInTheBackgroundIsSteady(t *testing.T) {
	isSteady := func(pause, beforeFault time.Duration) bool {
		var log sendLog
		for range loopSends {
			time.Sleep(pause)
			log.finish(log.begin(), nil)
		}
		time.Sleep(beforeFault)
		log.noteFault(false, false)
		return log.read().wasSteady
	}
	defer goroutine.Foreground()()
	assert.False(t, isSteady(50*time.Millisecond, 0), "the test's goroutine")
	synctest.Test(t, func(t *testing.T) {
		_, _ = poll.Until(t.Context(), poll.Options{Budget: time.Minute}, func(context.Context) error {
			assert.False(t, isSteady(time.Second, 0), "a probe")
			return nil
		})
		var loops sync.WaitGroup
		loops.Go(func() { assert.True(t, isSteady(time.Second, time.Second), "a loop in its usual pause") })
		loops.Go(func() { assert.False(t, isSteady(time.Millisecond, time.Second), "a batch that has ended") })
		loops.Wait()
	})
}
