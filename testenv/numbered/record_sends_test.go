package numbered

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/order"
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
		assert.Equal(t, tt.stalls, tt.stall(10, at(18).at, 5) != nil, name)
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
					open = append(open, log.begin(nil, false, false))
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
	for name, tt := range map[string]struct {
		isOfCase, isSteady bool
		pause, beforeFault time.Duration
	}{
		"the test function":         {isOfCase: true, pause: time.Second},
		"a loop in its usual pause": {isSteady: true, pause: time.Second, beforeFault: time.Second},
		"a batch that has ended":    {pause: time.Millisecond, beforeFault: time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			var log sendLog
			for range loopSends {
				time.Sleep(tt.pause)
				log.finish(log.begin(nil, tt.isOfCase, false), nil)
			}
			time.Sleep(tt.beforeFault)
			log.noteFault(false)
			assert.Equal(t, tt.isSteady, log.read().wasSteady, name)
		})
	}
}
