package monitor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTimeCountsLessOnlyWhileTheBrokerIsSlow(t *testing.T) {
	limits := map[time.Duration]float64{time.Millisecond: 30, PromptResponse: 30, 2 * PromptResponse: 60, time.Hour: 90}
	for responseTime, limit := range limits {
		synctest.Test(t, func(t *testing.T) {
			s, began := NewStopwatch(func(context.Context) { time.Sleep(min(responseTime, maxSlowdown*PromptResponse)) }), time.Now()
			for s.Elapsed(t.Context()) < 30*time.Second {
				time.Sleep(50 * time.Millisecond)
			}
			require.InDelta(t, limit, time.Since(began).Seconds(), 5, responseTime)
		})
	}
}
