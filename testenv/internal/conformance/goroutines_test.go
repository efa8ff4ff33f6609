package conformance

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func linger(until <-chan struct{}) { <-until }

func TestLeaksAreAttributedToTheirOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leaky, singleton, end := newOwner(), newOwner(), make(chan struct{})
		for _, o := range []owner{leaky, leaky, singleton} {
			go func() {
				o.newInstance(t.Context())()
				go linger(end)
				go linger(end)
			}()
		}
		synctest.Wait()
		leaked, shared := leaky.leakedIn(goroutineProfile(), 0), singleton.leakedIn(goroutineProfile(), 0)
		close(end)
		synctest.Wait()
		require.Len(t, leaked, 1)
		require.Regexp(t, `^4 in .*\.linger$`, leaked[0])
		require.Empty(t, shared)
		require.Empty(t, leaky.leakedIn(goroutineProfile(), 0))
	})
}

func FuzzGoroutineProfile(f *testing.F) {
	f.Add("total 2\n1 @ 0x1\n# labels: {\"o\":\"1\"}\n#\t0x1\tf+0x1\tf.go:1\n\n1 @ 0x1\n# labels: {\"o\":\"2\"}\n#\t0x1\tf+0x1\tf.go:1\n")
	f.Fuzz(func(t *testing.T, profile string) {
		if len(owner("o").leakedIn(profile, 1))+len(owner("o").runningIn(profile)) > 0 {
			require.Contains(t, profile, `"o":`)
		}
	})
}

func TestProfileIsNewAndNeverWaitsForALaterOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var previous atomic.Pointer[time.Time]
		p := profiler{take: func() string {
			now := time.Now()
			if before := previous.Swap(&now); before != nil {
				assert.GreaterOrEqual(t, now.Sub(*before), time.Second)
			}
			return now.Format(time.StampMilli)
		}}
		var callers sync.WaitGroup
		for caller := range 5 {
			callers.Go(func() {
				for range 10 {
					time.Sleep(time.Duration(caller) * 300 * time.Millisecond)
					asked := time.Now()
					assert.GreaterOrEqual(t, p.next(), asked.Format(time.StampMilli))
					assert.LessOrEqual(t, time.Since(asked), time.Second)
				}
			})
		}
		callers.Wait()
	})
}
