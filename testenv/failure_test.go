package testenv

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

var knownStall = Combination{Check: "consumer/resumes", Symptom: Stall, Evidence: "it never rejoins", Open: "no release yet"}

func stallConsumer(e *Env) { e.Named("consumer/resumes").Recovers("it reads", time.Minute, times) }

// hasRead returns the data check of a reader that received the given records out of records 1 to 3.
func hasRead(numbers ...int) Probe {
	var sent ledger.Ledger
	for n := range 3 {
		sent.Acknowledged("", n+1)
	}
	read := sent.Reader()
	for _, n := range numbers {
		read.Read("", n)
	}
	return func(context.Context) error { return read.Check(ledger.Limits{}) }
}

// afterFault runs checks on a virtual clock and returns the labels of those that failed.
func afterFault(t *testing.T, c Case, checks func(*Env)) (d *testdouble.T, labels []string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		d, _ = scenario(t, func(tb testing.TB) {
			e := New(tb, c)
			e.Witness("a fresh client works", succeeds)
			e.Inject(harmless.Lasting())
			checks(e)
		})
	})
	var failed []evidence.FailedCheck
	if text := d.Attrs()["failed_checks"]; text != "" {
		require.NoError(t, json.Unmarshal([]byte(text), &failed))
	}
	for _, f := range failed {
		labels = append(labels, f.Label())
	}
	return d, labels
}

func TestKnownStallHidesNoLaterFailure(t *testing.T) {
	const after = " (after consumer/resumes)"
	within := func(id string, probe Probe) func(*Env) {
		return func(e *Env) { e.Named(id).Within("later", time.Minute, probe) }
	}
	noEffect := harmless
	noEffect.Bites = times
	for want, test := range map[string]struct {
		later func(*Env)
		red   bool
	}{
		"stall in consumer/complete" + after:  {within("consumer/complete", hasRead(1)), false},
		"stall in consumer/final" + after:     {within("consumer/final", NoRetry(hasRead())), false},
		"violation in it-is-steady" + after:   {func(e *Env) { e.Check("It is steady", InARow(3, times)) }, false},
		"violation outside any check" + after: {func(e *Env) { e.Inject(noEffect) }, false},
		"stall in consumer/closes": {within("consumer/closes", func(ctx context.Context) error {
			return judge.SeparateError{Err: times(ctx)}
		}), true},
		"loss in consumer/complete":      {within("consumer/complete", hasRead(1, 3)), true},
		"order in consumer/complete":     {within("consumer/complete", hasRead(1, 3, 2)), true},
		"duplicates in consumer/resumes": {within("consumer/resumes", hasRead(1, 2, 3, 3)), true},
		"loss in topic/stored":           {within("topic/stored", NoRetry(hasRead(1, 2))), true},
		"stall in producer/resumes":      {within("producer/resumes", times), true},
		"panic in close-it":              {func(e *Env) { e.CloseAtEnd("it", func() { panic("closed twice") }) }, true},
		"violation in later": {func(e *Env) {
			e.Check("later", func(context.Context) error { return errors.New("wrong") })
		}, true},
	} {
		d, labels := afterFault(t, Case{KnownBad: []Combination{knownStall}}, func(e *Env) {
			stallConsumer(e)
			test.later(e)
		})
		require.Equal(t, []string{"stall in consumer/resumes (known)", want}, labels)
		d.RequireVerdict(t, "not recovered")
		require.Equal(t, test.red, d.Failed(), want)
		require.Equal(t, !test.red, d.Skipped(), want)
		require.Equal(t, !test.red, d.Attrs()["known_bad"] != "", want)
	}
}

func TestSecondSymptomOfAKnownFailureIsRed(t *testing.T) {
	d, labels := afterFault(t, Case{KnownBad: []Combination{knownStall}}, func(e *Env) {
		e.Named("consumer/resumes").Recovers("it reads", time.Minute, hasRead(2))
	})
	require.Equal(t, []string{"loss in consumer/resumes", "stall in consumer/resumes (known)"}, labels)
	require.True(t, d.Failed())
}

func TestKnownStallHealsAndShortensOnlyTheWaitsThatItExplains(t *testing.T) {
	d, labels := afterFault(t, Case{KnownBad: []Combination{knownStall}}, func(e *Env) {
		stallConsumer(e)
		began := time.Now()
		e.Named("consumer/commits").Recovers("it commits", time.Minute, times)
		require.Equal(e.t, judge.AfterFailure, time.Since(began))
		require.False(e.t, e.faults.AnyActive())
		e.Named("consumer/complete").Recovers("a gap closes late", time.Minute, func(ctx context.Context) error {
			if time.Since(began) < time.Minute {
				return hasRead(1, 3)(ctx)
			}
			return nil
		})
	})
	require.False(t, d.Failed(), d.Text())
	require.Len(t, labels, 2)
}

func TestChecksThatTheEnvironmentPreventsAreNotAccepted(t *testing.T) {
	d, _ := afterFault(t, Case{KnownBad: []Combination{knownStall}}, func(e *Env) {
		e.faults.Latest().Heal = NoRetry(times)
		stallConsumer(e)
		e.Check("all is stored", succeeds)
	})
	d.RequireVerdict(t, "environment")
	require.True(t, d.Failed())
}

func TestEntryWithOnlyATextStaysGreenUnlessDataIsWrong(t *testing.T) {
	c := Case{KnownBad: []Combination{{Fails: "it reads", Open: "no release yet"}}}
	d, _ := afterFault(t, c, func(e *Env) {
		e.Recovers("it reads", time.Minute, times)
		e.t.Fatal("this relies on the wait")
	})
	require.False(t, d.Failed(), d.Text())
	for red, probe := range map[bool]Probe{false: times, true: hasRead(1, 3)} {
		d, _ = afterFault(t, c, func(e *Env) {
			stallConsumer(e)
			e.Named("topic/stored").Check("all is stored", probe)
		})
		require.Equal(t, red, d.Failed(), d.Text())
	}
}

func TestUnlistedFailureContinuesOnlyUnderTheGate(t *testing.T) {
	for value, want := range map[string][]string{"": {"stall in it-reads"}, "1": {"stall in it-reads", "loss in all-is-stored"}} {
		t.Setenv(evidence.KeepGoing, value)
		d, labels := afterFault(t, Case{}, func(e *Env) {
			e.Recovers("it reads", time.Minute, times)
			e.Check("all is stored", func(context.Context) error { return WithSymptom(Loss, errTimeout) })
		})
		require.Equal(t, want, labels)
		require.True(t, d.Failed())
	}
}

func TestRepeatEndsOnlyAtTheFailureThatItHasToConfirm(t *testing.T) {
	t.Setenv(evidence.KeepGoing, "1")
	all := []string{"stall in it-reads", "loss in all-is-stored", "violation in it-closes"}
	for endAt, failures := range map[string]int{
		"": 3, "it-reads:stall": 1, "all-is-stored:loss": 2, "it-reads:loss": 3, "it-starts:stall": 3,
	} {
		t.Setenv(evidence.EndAt, endAt)
		d, labels := afterFault(t, Case{}, func(e *Env) {
			e.Check("it starts", succeeds)
			e.Recovers("it reads", time.Minute, times)
			e.Check("all is stored", func(context.Context) error { return WithSymptom(Loss, errTimeout) })
			e.Named("it-closes").Check("it closes", func(context.Context) error {
				return WithSymptom(Violation, judge.SeparateError{Err: errTimeout})
			})
		})
		require.Equal(t, all[:failures], labels, endAt)
		require.True(t, d.Failed(), endAt)
		require.Equal(t, failures < len(all), d.Attrs()[evidence.ShortenedAttr] == "true", endAt)
	}
}

func TestGateLearnsOfAFailureWhileTheCaseRunsOn(t *testing.T) {
	t.Setenv(evidence.KeepGoing, "1")
	for accepted, c := range map[bool]Case{false: {}, true: {KnownBad: []Combination{knownStall}}} {
		var reported string
		afterFault(t, c, func(e *Env) {
			stallConsumer(e)
			reported = e.t.(*testdouble.T).Attrs()[evidence.SoFarAttr]
		})
		var soFar evidence.SoFar
		require.NoError(t, json.Unmarshal([]byte(reported), &soFar))
		require.Len(t, soFar.Failures, 1)
		require.Equal(t, "consumer/resumes:stall", soFar.Failures[0].Key())
		require.Equal(t, accepted, soFar.Accepted)
		require.Positive(t, soFar.ScenarioMS)
	}
}

func TestVersionInARangeMayFailOrHold(t *testing.T) {
	bad := knownStall
	bad.Client, bad.Versions = "v1.0.0", ">=v1.0.0 <v2.0.0"
	c := Case{Client: Client{Symbol: require.New}, KnownBad: []Combination{bad}}
	d, _ := afterFault(t, c, stallConsumer)
	require.True(t, d.Skipped(), d.Text())
	d, _ = afterFault(t, c, func(e *Env) { e.Check("it reads", succeeds) })
	require.False(t, d.Failed(), d.Text())

	c.KnownGood = []Combination{{Client: c.Client.Version()}}
	d, _ = afterFault(t, c, stallConsumer)
	require.True(t, d.Failed(), "a tested version overrides the range")
}

func TestInvalidEntryIsRejected(t *testing.T) {
	for _, bad := range []Combination{{Symptom: "lost"}, {Client: "v1.0.0", Versions: "1.x"}, {Client: "v2.0.0", Versions: "<v2.0.0"}} {
		d, _ := afterFault(t, Case{KnownBad: []Combination{bad}}, stallConsumer)
		require.EqualValues(t, evidence.BadScenario, d.Attrs()["reason_kind"])
	}
}

func TestKnownBugGetsNoAdviceAboutSettings(t *testing.T) {
	for check, want := range map[string]string{"stored": "the client is at fault$", "other": "; use acks=all; workarounds: settings$"} {
		d, _ := afterFault(t, Case{Help: "settings", KnownBad: []Combination{{Check: check}}}, func(e *Env) {
			e.Check("stored", func(context.Context) error { return &evidence.HintedError{Err: errTimeout, Hint: "use acks=all"} })
		})
		require.Regexp(t, want, d.Attrs()["reason"])
	}
	d, _ := afterFault(t, Case{Help: "settings"}, func(e *Env) { e.Named("topic/stored").Check("stored", hasRead(1, 3)) })
	require.NotContains(t, d.Attrs()["reason"], "settings")
}

// This depends on package testing itself, so it runs in a subprocess and without the double.
func TestCleanUpSkipsAKnownFailureAndContainsALaterPanic(t *testing.T) {
	const itself = "TESTENV_AFTER_FAILURE"
	if os.Getenv(itself) == "1" {
		for _, name := range []string{"panics", "returns"} {
			t.Run(name, func(t *testing.T) {
				e := New(t, Case{KnownBad: []Combination{knownStall}})
				e.Inject(harmless).Heal()
				e.Named("consumer/resumes").Within("it reads", time.Millisecond, times)
				if name == "panics" {
					panic("no record")
				}
			})
		}
		return
	}
	self := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	self.Env = append(os.Environ(), itself+"=1", "BROKERFAULT_LIST=")
	out, err := self.CombinedOutput()
	require.Error(t, err)
	require.Contains(t, string(out), "--- FAIL: "+t.Name()+"/panics")
	require.Contains(t, string(out), "--- SKIP: "+t.Name()+"/returns")
}

func TestUnversionedWrapperHasTheKnownFailuresOfItsLibrary(t *testing.T) {
	bad := knownStall
	bad.Client = franzClient.Version()
	c := Case{Broker: "kafka", Client: Client{Module: "example.com/orders/bus", Symbol: franzClient.Symbol}, KnownBad: []Combination{bad}}
	d, _ := afterFault(t, c, stallConsumer)
	require.True(t, d.Skipped(), d.Text())
	d, _ = afterFault(t, c, func(e *Env) { e.Check("it reads", succeeds) })
	require.False(t, d.Failed(), "a wrapper may work around the bug")
}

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
		for _, entry := range d.Messages() {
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
	require.NoError(t, json.Unmarshal([]byte(d.Attrs()["details"]), &got))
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
			attrs := tb.(*testdouble.T).Attrs()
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
	require.Contains(t, d.Text(), "budget 4m0s")
	d, _ = scenario(t, func(tb testing.TB) { New(tb, Case{}).Within("it sends", 4*time.Minute, succeeds) })
	require.Contains(t, d.Text(), "budget 12m0s")
}

func TestEachRecoveryIsReported(t *testing.T) {
	t.Setenv("BROKERFAULT_SCALE", "1")
	d, _ := afterFault(t, Case{}, func(e *Env) {
		e.Recovers("it sends", time.Second, succeeds)
		time.Sleep(time.Second)
		e.judge.RecordTime("it reads", time.Minute)
	})
	require.JSONEq(t, `{"it sends":{"ms":0,"budget_ms":1000},"it reads":{"ms":1000,"budget_ms":60000}}`, d.Attrs()["recoveries"])
}

func TestFailureOfAnExportBlamesOnlyTheLibrary(t *testing.T) {
	for _, claim := range []string{"leader-killed", "producer_1ms.close"} {
		name := "bug/" + claim + "/" + evidence.NameWithoutWrapper(franzModule)
		d, _ := afterFault(t, Case{Name: name, Client: franzClient, Help: "https://example.com/help"}, func(e *Env) {
			e.c.OfSuite = true
			stallConsumer(e)
		})
		require.Contains(t, d.Text(), "responsible: franz-go: ")
		require.NotContains(t, d.Text(), "wrapper")
		require.NotContains(t, d.Text(), "hint:")
	}
}

func TestFailureNamesItsFindingUnlessItIsListedOrTheLibraryIsExcluded(t *testing.T) {
	// The finding has to be an open one, so that it applies to any version in go.mod.
	const finding = "franz-go/sequence-reused-after-abort"
	const schedule = "transactions_0ms.produce.applied-not-leader-or-follower.x6_1ms.commit.x1"
	listed := Combination{Check: "topic/no-loss", Evidence: "a record is missing", Open: "no release yet"}
	wrapper := Client{Module: "example.com/orders/bus", Symbol: franzClient.Symbol}
	for name, tt := range map[string]struct {
		c       Case
		witness Probe
		want    bool
	}{
		"the library":       {Case{Client: franzClient}, succeeds, true},
		"a wrapper":         {Case{Client: wrapper, Broker: "kafka"}, succeeds, true},
		"nobody is blamed":  {Case{Client: franzClient}, times, true},
		"the broker":        {Case{Client: franzClient}, Independent(times), false},
		"a listed failure":  {Case{Client: franzClient, KnownBad: []Combination{listed}}, succeeds, false},
		"a program":         {Case{Client: Program("franz-go")}, succeeds, false},
		"no client is used": {Case{Client: NoClient}, succeeds, false},
	} {
		d, _ := afterFault(t, tt.c, func(e *Env) {
			e.Witness("a fresh client works", tt.witness)
			e.c.Name, e.c.OfSuite = "kafkatest/explore/bus/"+schedule, true
			e.Named("topic/no-loss").Recovers("it reads", time.Minute, times)
		})
		require.Equal(t, tt.want, strings.Contains(d.Text(), finding+" of franz-go: "), "%s: %s", name, d.Text())
		require.Equal(t, tt.want, strings.Contains(d.Attrs()["failed_checks"], `"candidates"`), name)
	}
}

func TestWrapperFailureNamesBothSuspects(t *testing.T) {
	for _, name := range []string{"bus", "franz-go-bus"} {
		c := Case{Name: "orders/leader-killed/" + name, Client: franzClient, Help: "https://example.com/help"}
		d, _ := afterFault(t, c, func(e *Env) {
			e.c.OfSuite = true
			stallConsumer(e)
		})
		require.Regexp(t,
			`responsible: the wrapper or its library.*\n(.*\n)?.*hint: .*faultgate run -case /leader-killed/ -client `+franzModule,
			d.Text())
	}
}

func TestFailureOffersNoOtherVersionIfOnlyTheCodeHasChanged(t *testing.T) {
	for value, offers := range map[string]bool{"": true, "1": false} {
		t.Setenv(evidence.SameVersions, value)
		c := Case{Name: "orders/leader-killed/bus", Client: franzClient, Help: "https://example.com/help"}
		d, _ := afterFault(t, c, func(e *Env) {
			e.c.OfSuite = true
			stallConsumer(e)
		})
		require.Equal(t, offers, strings.Contains(d.Text(), "test the library alone"), d.Text())

		older := Client{Module: "github.com/stretchr/testify", Symbol: require.True} // brokerfault does not know its newest release.
		d, _ = afterFault(t, Case{Name: "orders/unlisted", Client: older}, func(e *Env) { e.Recovers("it reads", time.Minute, times) })
		require.Equal(t, offers, strings.Contains(d.Text(), "-try-upgrades"), d.Text())
	}
}

func TestFailureQuotesTheBrokersNewException(t *testing.T) {
	const record = "2026-01-02 03:04:05,678 ERROR [t] A - x\n"
	old, fresh := record+"a.OldException: b\n", record+"a.NewException: c\n"
	for want, noFault := range map[string]bool{
		"has logged this once since the fault: NewException: c":           false,
		"has logged 3 records like this during the test: OldException: b": true,
	} {
		log := filepath.Join(t.TempDir(), "kafka-1.log")
		d := timedScenario(t, func(tb testing.TB) {
			e := New(tb, Case{NoFault: noFault})
			withFake(e, &fakeNode{log: log})
			require.NoError(tb, os.WriteFile(log, []byte(old), 0o600))
			if !noFault {
				e.Inject(harmless.Lasting())
			}
			require.NoError(tb, os.WriteFile(log, []byte(old+old+old+fresh), 0o600))
			e.Check("it works", times)
		})
		require.Contains(t, d.Text(), want)
	}
}

func TestFailureQuotesTheEarliestErrorsAboutItsTopic(t *testing.T) {
	at := func(second int, exception string) string {
		return fmt.Sprintf("2026-01-02 03:04:%02d,678 ERROR [t] A - x\na.%s\n", second, exception)
	}
	frequent := strings.Repeat(at(1, "FrequentException: mails-0"), 9)
	for name, tt := range map[string]struct {
		broker string
		logs   [2]string
		want   []string
	}{
		"none is about it": {"kafka", [2]string{at(1, "RareException"), frequent}, []string{"b FrequentException"}},
		"the cause is on another node": {
			"kafka",
			[2]string{frequent + strings.Repeat(at(5, "EffectException: orders-0"), 6), at(3, "CauseException: orders-0")},
			[]string{"b CauseException", "a EffectException"},
		},
		"replicas log the same": {
			"kafka", [2]string{at(4, "GroupException: billing 1"), at(2, "GroupException: billing 2")}, []string{"b GroupException"},
		},
		"another namespace has the same names": {
			"pulsar",
			[2]string{at(1, "OtherException: [public/other/orders][billing]"), at(2, "OwnException: public/default/persistent/orders")},
			[]string{"b OwnException"},
		},
	} {
		a := idleNode{&fakeNode{log: filepath.Join(t.TempDir(), "a.log")}, "a"}
		b := idleNode{&fakeNode{log: filepath.Join(t.TempDir(), "b.log")}, "b"}
		d := timedScenario(t, func(tb testing.TB) {
			e := New(tb, Case{})
			adopt(e.holder, tt.broker, lease.Plan{Version: "3.5.1"}, a, b)
			e.record.NoteTopic("orders", "billing")
			e.Inject(harmless.Lasting())
			require.NoError(tb, errors.Join(a.say(tt.logs[0]), b.say(tt.logs[1])))
			e.Check("it works", times)
		})
		var quoted []string
		for _, line := range regexp.MustCompile(`broker log: +(\w) has logged [^:]*: (\w+)`).FindAllStringSubmatch(d.Text(), -1) {
			quoted = append(quoted, line[1]+" "+line[2])
		}
		require.Equal(t, tt.want, quoted, "%s: %s", name, d.Text())
	}
}

func TestStillActiveFollowsTheFaultThatIsActive(t *testing.T) {
	named := func(name string) Fault {
		f := harmless
		f.Name = name
		return f.Lasting()
	}
	// A name that ends in an exclamation mark is that of a fault which stays active.
	for faults, want := range map[string]string{
		"cut! cut-off":           "cut (still active); then cut-off, the first began at 0.0s",
		"cut stop!":              "cut; then stop (still active since 1.0s), the first began at 0.0s",
		"cut cut cut!":           "cut (2 times); then cut (still active since 2.0s)",
		"cut! cut":               "cut (still active); then cut,",
		"a! b c d e f g h i j k": "then j; then k; a is still active,",
	} {
		d := timedScenario(t, func(tb testing.TB) {
			e := New(tb, Case{})
			for word := range strings.FieldsSeq(faults) {
				name, stays := strings.CutSuffix(word, "!")
				injected := e.Inject(named(name))
				if !stays {
					injected.Heal()
				}
				time.Sleep(time.Second)
			}
			e.Check("it works", times)
		})
		assert.Contains(t, strings.Join(strings.Fields(d.Text()), " "), want)
	}
}
