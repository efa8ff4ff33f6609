package monitor

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func linger(until <-chan struct{}) { <-until }

func TestGoroutinesAreAttributedToTheirOwnerAndInstance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		twice, once := NewOwner(), NewOwner()
		end := make(chan struct{})
		for _, o := range []Owner{twice, twice, once} {
			go func() {
				o.NewInstance(t.Context())()
				go linger(end)
				go linger(end)
			}()
		}
		synctest.Wait()
		profile := Profile()
		close(end)
		synctest.Wait()
		instances := map[int64]int{}
		for _, s := range twice.Stacks(profile) {
			instances[s.Instance] += s.Count
		}
		require.Equal(t, []int{2, 2}, slices.Collect(maps.Values(instances)))
		require.Regexp(t, `^map\[.*\.linger:4\]$`, fmt.Sprint(twice.Census(profile)))
		require.Empty(t, twice.Stacks(Profile()))
	})
}

// All goroutines have one entry function, as in sarama.
func TestOriginTellsGoroutinesOfOneHelperApart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, end := NewOwner(), make(chan struct{})
		defer close(end)
		before := LatestInstance()
		go func() {
			o.NewInstance(t.Context())()
			go spawn(linger, end)
			go spawn(serveProcess, end)
		}()
		synctest.Wait()
		require.Len(t, OriginsAfter(o.Stacks(Profile()), before), 2)
		require.Empty(t, OriginsAfter(o.Stacks(Profile()), LatestInstance()))
	})
}

func spawn(work func(<-chan struct{}), until <-chan struct{}) { work(until) }
func serveProcess(until <-chan struct{})                      { <-until }

func FuzzGoroutineProfile(f *testing.F) {
	f.Add("total 2\n1 @ 0x1\n# labels: {\"o\":\"1\"}\n#\t0x1\tf+0x1\tf.go:1\n\n1 @ 0x1\n# labels: {\"o\":\"2\"}\n#\t0x1\tf+0x1\tf.go:1\n")
	f.Fuzz(func(t *testing.T, profile string) {
		if len(Owner("o").Census(profile))+len(Owner("o").RunningIn(profile)) > 0 {
			require.Contains(t, profile, `"o":`)
		}
	})
}

func TestProfileIsNewAndNeverWaitsForALaterOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var previous atomic.Pointer[time.Time]
		p := Profiler[string]{Pause: time.Second, Take: func() string {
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
					assert.GreaterOrEqual(t, p.Next(), asked.Format(time.StampMilli))
					assert.LessOrEqual(t, time.Since(asked), time.Second)
				}
			})
		}
		callers.Wait()
	})
}
