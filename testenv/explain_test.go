package testenv

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/panicking"
)

// The wording of failure messages is pinned here. UPDATE_GOLDEN=1 rewrites the file.
func TestFailureMessages(t *testing.T) {
	t.Setenv("BROKERFAULT_SCALE", "1")
	t.Setenv(evidence.KeepGoing, "1")
	t.Setenv(evidence.Overtime, "2m")
	check := func(id, claim string, probe Probe) func(*Env) {
		return func(e *Env) { e.Named(id).Check(claim, probe) }
	}
	fails := func(err error) Probe { return func(context.Context) error { return err } }
	c := Case{Help: "https://example.com/help", KnownBad: []Combination{
		{Check: "consumer/resumes", Evidence: "it never rejoins", Helps: "restart the consumer", Open: "https://example.com/1"},
		{Check: "topic/order", Evidence: "retries overtake each other"},
	}}
	var got strings.Builder
	for _, run := range []func(*Env){
		func(e *Env) { e.Named("consumer/complete").Recovers("it reads all records", time.Minute, hasRead(1)) },
		check("topic/no-loss", "all records are stored", hasRead(1, 3)),
		check("topic/no-duplicates", "no record is stored twice", hasRead(1, 2, 2, 3)),
		check("topic/order", "records are stored in order", hasRead(1, 3, 2)),
		check("retries/back-off", "it backs off", fails(errors.New("900 dials per second"))),
		check("goroutines/released", "no goroutine is left", fails(errors.New("3 goroutines"))),
		check("producer/closes", "Close returns", fails(context.DeadlineExceeded)),
		check("producer/resumes", "it sends", fails(&panicking.Client{Function: "Send", At: "bus.go:34", Value: "nil map"})),
		check("broker/no-producer", "the broker has no producer", fails(context.DeadlineExceeded)),
		stallConsumer,
		func(e *Env) {
			stallConsumer(e)
			e.Named("consumer/commits").Check("it commits", times)
			e.Named("topic/no-loss").Check("all records are stored", hasRead(1, 3))
		},
		func(e *Env) {
			e.Witness("a fresh producer sends", Independent(NoRetry(times)))
			e.Holds("it sends", time.Minute, times)
		},
		func(e *Env) {
			began := time.Now()
			e.Recovers("it sends", time.Minute, func(context.Context) error {
				if time.Since(began) < 100*time.Second {
					return errTimeout
				}
				return nil
			})
		},
		func(e *Env) { e.Within("it sends", -time.Second, succeeds) },
	} {
		d, _ := afterFault(t, c, run)
		for _, entry := range d.log {
			if message, _, found := strings.Cut(entry, "  replay: "); found {
				got.WriteString(message + "\n")
			}
		}
	}
	const golden = "testdata/failures.golden"
	if os.Getenv("UPDATE_GOLDEN") == "1" {
		require.NoError(t, os.WriteFile(golden, []byte(got.String()), 0o600))
	}
	want, err := os.ReadFile(golden)
	require.NoError(t, err)
	require.Equal(t, string(want), got.String())
}

func TestDetailsHaveABoundedSeriesAndTheFaults(t *testing.T) {
	d, _ := afterFault(t, Case{}, func(e *Env) {
		for range 1000 {
			time.Sleep(100 * time.Millisecond)
			e.CountAcknowledged(2)
			e.CountConsumed(1)
		}
		e.Check("it sends", succeeds)
	})
	var got evidence.Details
	require.NoError(t, json.Unmarshal([]byte(d.attrs["details"]), &got))
	require.Equal(t, []evidence.Span{{Name: harmless.Name, ToMS: 100_000}}, got.Faults)
	total := 0
	for i, n := range got.Series.Consumed {
		total += n
		require.Equal(t, 2*n, got.Series.Acknowledged[i])
	}
	require.Equal(t, 1000, total)
}

func TestFaultAndReplayAreReportedBeforeAPossibleCrash(t *testing.T) {
	t.Setenv("BROKERFAULT_SCALE", "2")
	var faults, replay string
	scenario(t, func(tb testing.TB) {
		New(tb, Case{}).Inject(harmless.Then(func(context.Context) error {
			attrs := tb.(*double).attrs
			faults, replay = attrs["faults"], attrs["replay"]
			return nil
		}))
	})
	require.Contains(t, faults, harmless.Name)
	require.Contains(t, replay, "BROKERFAULT_SCALE=2 ")
}

func TestSuiteWaitKeepsItsLimitBeforeTheFault(t *testing.T) {
	t.Setenv("BROKERFAULT_SCALE", "1")
	d, _ := scenario(t, func(tb testing.TB) { New(hooks.Suite{TB: tb}, Case{}).Within("it sends", 4*time.Minute, succeeds) })
	require.Contains(t, d.text(), "budget 4m0s")
	d, _ = scenario(t, func(tb testing.TB) { New(tb, Case{}).Within("it sends", 4*time.Minute, succeeds) })
	require.Contains(t, d.text(), "budget 12m0s")
}

func TestEachRecoveryIsReported(t *testing.T) {
	t.Setenv("BROKERFAULT_SCALE", "1")
	d, _ := afterFault(t, Case{}, func(e *Env) {
		e.Recovers("it sends", time.Second, succeeds)
		time.Sleep(time.Second)
		e.RecordRecovery("it reads", time.Minute)
	})
	require.JSONEq(t, `{"it sends":{"ms":0,"budget_ms":1000},"it reads":{"ms":1000,"budget_ms":60000}}`, d.attrs["recoveries"])
}

func TestWrapperFailureNamesBothSuspects(t *testing.T) {
	for _, name := range []string{"bus", "franz-go-bus"} {
		d, _ := afterFault(t, Case{Name: "orders/leader-killed/" + name, Client: franzClient, Help: "https://example.com/help"}, func(e *Env) {
			e.c.OfSuite = true
			stallConsumer(e)
		})
		require.Regexp(t, `responsible: the wrapper or its library.*\n.*hint: .*faultgate run -case /leader-killed/ -client `+franzModule, d.text())
	}
}
