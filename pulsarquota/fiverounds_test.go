package pulsarquota

import (
	"context"
	"errors"
	"fmt"
	"runtime/pprof"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
)

// A backlog that keeps growing blocks its producer again after each clearing. The producer must recover every time, and
// must leak neither a goroutine nor a permit of MaxPendingMessages. From v0.12.0 to v0.18.0, pulsar-client-go stops
// reconnecting at the first rejection, so it fails in the first round.
func TestProducerSurvivesFiveQuotaBlocksWithoutLeaks(t *testing.T) {
	t.Parallel()
	pprof.SetGoroutineLabels(pprof.WithLabels(t.Context(), pprof.Labels(label, t.Name())))
	env := testenv.Incident(t, "https://github.com/apache/pulsar-client-go/pull/1457", pulsar.NewClient, fiveRounds)

	// Setup: a producer with four permits sends to a topic that nobody reads, with a quota of 50 KB.
	f := newFixture(t, env, "producer_exception", nil)
	options := withShortBackoff(producerOptions(f.Name))
	options.MaxPendingMessages = maxPending
	options.DisableBlockIfQueueFull = true
	producer := f.newProducer(options)
	env.CountLogLines("client", countsOfIncident)

	env.Within("the producer sends before the fault", 10*time.Second, sends(producer))
	goroutines := 0
	for round := range 5 {
		// Fault: in each of five rounds, the producer exceeds the quota, and the backlog is cleared.
		quota := env.Inject(f.fillBacklog(burst(producer, messageSize)))
		quota.Heal()

		// Expectation: the same producer sends again, and can use all four permits.
		env.Recovers("the same producer sends again", 15*time.Second, func(ctx context.Context) error {
			return sendSized(ctx, producer, 1<<10) // the open ledger may still count three large messages
		})
		env.Within("every send permit is free", 5*time.Second, burst(producer, 1))
		if round == 0 {
			count := testenv.NoRetry(func(ctx context.Context) (err error) {
				goroutines, err = fewestGoroutines(ctx)
				return err
			})
			env.Within("the goroutines of the first round have settled", 5*time.Second, count)
		}
	}

	// Expectation: there are no more goroutines than after the first round.
	env.RecordCount("goroutines_after_one_round", goroutines)
	env.RecordCount("goroutines_after_five_rounds", ownGoroutines())
	env.Within("four more rounds have leaked no goroutine", 10*time.Second, func(context.Context) error {
		// One of them belongs to this probe.
		if n := ownGoroutines() - 1; n > goroutines {
			return fmt.Errorf("%d goroutines, %d after the first round", n, goroutines)
		}
		return nil
	})
}

var fiveRounds = testenv.Case{
	Name:       "pulsarquota/five-rounds",
	Claim:      "the producer survives five quota cycles and leaks no goroutine or send permit",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{
			Client:   "v0.18.0",
			Evidence: "the producer stops reconnecting in the first round, and does not send within 15 s; a fresh producer sends",
			Fails:    "the same producer sends again", Symptom: testenv.Stall, Versions: quotaBug,
		},
	},
}

// maxPending is small, so that a single lost permit has an effect.
const maxPending = 4

// label distinguishes the goroutines of this test from those of concurrent tests. A new goroutine inherits its parent's
// labels.
const label = "scenario"

// ownGoroutines returns how many goroutines have the label.
func ownGoroutines() int {
	var profile strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&profile, 1) // a strings.Builder returns no error
	all, n := 0, 0
	for line := range strings.Lines(profile.String()) {
		if count, _, is := strings.Cut(line, " @ "); is {
			n, _ = strconv.Atoi(count)
		}
		if strings.HasPrefix(line, "# labels:") && strings.Contains(line, label) {
			all += n
		}
	}
	return all
}

// fewestGoroutines returns the minimum number of goroutines within a second.
func fewestGoroutines(ctx context.Context) (int, error) {
	least := ownGoroutines()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(time.Second); time.Now().Before(end); {
		select {
		case <-tick.C:
			least = min(least, ownGoroutines())
		case <-ctx.Done():
			return 0, context.Cause(ctx)
		}
	}
	return least, nil
}

// burst returns the probe "as many concurrent sends as there are permits succeed"; with one lost
// permit the last send fails with "queue is full".
func burst(p pulsar.Producer, size int) testenv.Probe {
	return func(ctx context.Context) error {
		var (
			mu   sync.Mutex
			errs error
			wait sync.WaitGroup
		)
		for range maxPending {
			wait.Add(1)
			p.SendAsync(ctx, &pulsar.ProducerMessage{Payload: make([]byte, size)},
				func(_ pulsar.MessageID, _ *pulsar.ProducerMessage, err error) {
					defer wait.Done()
					mu.Lock()
					defer mu.Unlock()
					errs = errors.Join(errs, err)
				})
		}
		wait.Wait()
		return errs
	}
}
