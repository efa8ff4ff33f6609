package conformance

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTimeCountsLessOnlyWhileTheBrokerIsSlow(t *testing.T) {
	for responseTime, limit := range map[time.Duration]float64{time.Millisecond: 30, promptResponse: 30, 2 * promptResponse: 60, time.Hour: 90} {
		synctest.Test(t, func(t *testing.T) {
			s, began := stopwatch{ping: func(ctx context.Context) { sleep(ctx, responseTime) }}, time.Now()
			for s.reset(); s.elapsed(t.Context()) < 30*time.Second; {
				time.Sleep(pollInterval)
			}
			require.InDelta(t, limit, time.Since(began).Seconds(), 5, responseTime)
		})
	}
}
