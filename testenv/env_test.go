package testenv

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
)

// A client may ignore its context, as Send does in pulsar-client-go v0.11.1.
func TestHungProbeIsToldAndLeftBehind(t *testing.T) {
	closed := false
	var took time.Duration
	d := timedScenario(t, func(tb testing.TB) {
		began := time.Now()
		tb.Cleanup(func() { took = time.Since(began) })
		e := New(tb, Case{})
		e.CloseAtEnd("the client", func() { closed = true })
		e.Inject(harmless).Heal()
		e.Recovers("it sends", short, func(context.Context) error {
			time.Sleep(time.Minute)
			return nil
		})
	})
	require.Less(t, took, 5*time.Second)
	require.True(t, d.Failed())
	d.RequireVerdict(t, "not recovered")
	require.Contains(t, d.Attrs()["reason"], "did not return")
	require.True(t, closed, "the clean-up went on")
}

func TestFaultsAreHealedInReverseOrderAfterAFailure(t *testing.T) {
	var healed []string
	fault := func(name string, err error) Fault {
		return Fault{Name: name, Apply: succeeds, Bites: succeeds, Heal: func(context.Context) error {
			healed = append(healed, name)
			return err
		}}
	}
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		e.CloseAtEnd("the client", func() { healed = append(healed, "closed") })
		e.Inject(fault("first", nil))
		e.Inject(fault("healed already", nil)).Heal()
		e.Inject(fault("second", errors.New("the broker is away")))
		half := fault("half applied", nil)
		half.Apply = times
		e.Inject(half)
	})
	require.True(t, d.Failed())
	d.RequireVerdict(t, "environment")
	require.Equal(t, []string{"healed already", "half applied", "second", "first", "closed"}, healed)
	require.Contains(t, d.Text(), "heal second")
	require.Contains(t, d.Text(), "the broker is away")
}

func TestSecondHealDoesNothing(t *testing.T) {
	healed := 0
	scenario(t, func(tb testing.TB) {
		f := harmless
		f.Heal = func(context.Context) error { healed++; return nil }
		i := New(tb, Case{}).Inject(f)
		i.Heal()
		i.Heal()
	})
	require.Equal(t, 1, healed)
}

func TestPanicLeavesTimelineAndVerdict(t *testing.T) {
	ended := make(chan struct{})
	healed := false
	d, panicked := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		e.Go(func(ctx context.Context) {
			<-ctx.Done()
			close(ended)
		})
		f := harmless
		f.Heal = func(context.Context) error { healed = true; return nil }
		e.Inject(f)
		panic("index out of range")
	})
	require.Equal(t, "index out of range", panicked)
	require.True(t, healed)
	<-ended
	d.RequireVerdict(t, "not recovered")
	require.Regexp(t, `^the test panicked at env_test\.go:\d+$`, d.Attrs()["reason"])
	require.Contains(t, d.Text(), "the quota is exceeded: took effect")
}

// An earlier recovery must not hide the panic.
func TestPanicAfterARecoveryIsNone(t *testing.T) {
	d, panicked := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		e.Inject(harmless).Heal()
		e.Recovers("it sends", 5*time.Second, succeeds)
		index := func() map[string]int { return nil }
		index()["x"] = 1
	})
	require.NotNil(t, panicked)
	d.RequireVerdict(t, "not recovered")
	require.Regexp(t, `^the test panicked at env_test\.go:\d+$`, d.Attrs()["reason"])
}

func TestNeitherAFailureNorARecoveredPanicIsAPanic(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		func() {
			defer func() { _ = recover() }()
			panic("the client's own business")
		}()
		e.Inject(harmless).Heal()
		e.Recovers("it sends", 5*time.Second, succeeds)
	})
	d.RequireVerdict(t, "recovered")
	d, _ = scenario(t, func(tb testing.TB) {
		New(tb, Case{}).Inject(harmless).Heal()
		tb.FailNow()
	})
	require.Equal(t, "an assertion of the test failed", d.Attrs()["reason"])
}

func TestPanicOfAProbeIsAnError(t *testing.T) {
	d, panicked := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		e.Inject(harmless).Heal()
		e.Recovers("it sends", time.Second, func(context.Context) error { panic("nil map") })
	})
	require.Nil(t, panicked)
	d.RequireVerdict(t, "not recovered")
	require.Regexp(t, `^it sends: it panicked at env_test\.go:\d+: nil map$`, d.Attrs()["reason"])
	require.NotContains(t, d.Attrs()["reason"], "goroutine")
	require.Contains(t, d.Text(), "TestPanicOfAProbeIsAnError", "the stack")
}

func TestPanicOfTheClientIsItsFaultAlsoBeforeAFault(t *testing.T) {
	for name, faults := range map[string]int{"before": 0, "after": 1} {
		t.Run(name, func(t *testing.T) {
			d, _ := scenario(t, func(tb testing.TB) {
				e := New(tb, Case{})
				for range faults {
					e.Inject(harmless).Heal()
				}
				e.Within("it sends", time.Second, func(context.Context) error {
					return Permanent(&panicking.Client{Function: "Send", Value: "no more", At: "bus.go:34"})
				})
			})
			d.RequireVerdict(t, "not recovered")
			require.Equal(t, "client", d.Attrs()["at_fault"])
			require.Equal(t, "it sends: Send panicked at bus.go:34: no more: the client is at fault", d.Attrs()["reason"])
		})
	}
}

func TestPanicOfTheClientsOwnCloseIsItsFault(t *testing.T) {
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		e.CloseAtEnd("the bus", func() { panic(&panicking.Client{Function: "Close", Value: "closed twice", At: "bus.go:34"}) })
		e.Inject(harmless).Heal()
		e.Recovers("it sends", 5*time.Second, succeeds)
	})
	d.RequireVerdict(t, "not recovered")
	require.Equal(t, "client", d.Attrs()["at_fault"])
	require.Equal(t, "close the bus: Close panicked at bus.go:34: closed twice: the client is at fault", d.Attrs()["reason"])
}

func TestPanicOfACloseOrAHealFailsTheTest(t *testing.T) {
	for what, add := range map[string]func(e *Env){
		"close the bus": func(e *Env) { e.CloseAtEnd("the bus", func() { panic("closed twice") }) },
		"heal the lock": func(e *Env) {
			lock := harmless
			lock.Name, lock.Heal = "the lock", func(context.Context) error { panic("closed twice") }
			e.Inject(lock.Lasting())
		},
	} {
		d, panicked := scenario(t, func(tb testing.TB) {
			e := New(tb, Case{})
			e.Inject(harmless).Heal()
			add(e)
			e.Recovers("it sends", 5*time.Second, succeeds)
		})
		require.Nil(t, panicked)
		d.RequireVerdict(t, "not recovered")
		require.Regexp(t, "^"+what+`: it panicked at env_test\.go:\d+: closed twice$`, d.Attrs()["reason"])
	}
}

// A fresh client of a buggy release may satisfy the claim and then hang in Close (franz-go v1.21.2).
func TestWitnessIsClosedAfterItHasBlamedTheClient(t *testing.T) {
	var closed string
	d := timedScenario(t, func(tb testing.TB) {
		e := New(tb, Case{})
		e.Witness("a fresh client sends", func(context.Context) error {
			e.CloseAtEnd("the witness", func() { closed = string(e.judge.Outcome().AtFault) })
			return nil
		})
		e.Inject(harmless).Heal()
		e.Recovers("it sends", short, func(context.Context) error { return errors.New("dead") })
	})
	require.Equal(t, "client", closed)
	require.Equal(t, "client", d.Attrs()["at_fault"])
}

// badInputConfig makes this test binary run the scenario below, with these
// settings of the broker (JSON).
const badInputConfig = "BADINPUT_CONFIG"

// TestBadInput is the scenario that the tests of bad input run in a subprocess.
func TestBadInput(t *testing.T) {
	given, is := os.LookupEnv(badInputConfig)
	if !is {
		t.Skip("it is run by the tests of bad input")
	}
	var config map[string]string
	require.NoError(t, json.Unmarshal([]byte(given), &config))
	e := New(t, Case{Name: "testenv/bad-input"})
	e.StartPulsar(PulsarSpec{Config: config})
	e.NotRun("the broker started")
}

// badInput runs the scenario with these additional environment variables and
// returns its output. The scenario must fail within the limit.
func badInput(t *testing.T, limit time.Duration, config map[string]string, env ...string) string {
	t.Helper()
	given, err := json.Marshal(config)
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, os.Args[0], "-test.run", "^TestBadInput$", "-test.v=test2json")
	cmd.Env = append(append(os.Environ(), badInputConfig+"="+string(given), "TMPDIR="+t.TempDir()), env...)
	out, err := cmd.CombinedOutput()
	require.NoError(t, ctx.Err(), "it did not end within %v: %s", limit, out)
	require.Error(t, err, string(out))
	require.Contains(t, string(out), "=== ATTR  TestBadInput verdict environment\n")
	require.Contains(t, string(out), "inconclusive: ", "the message says whose fault it is not")
	return string(out)
}

// noEngine returns a DOCKER_HOST setting for a missing socket.
func noEngine(t *testing.T) string {
	t.Helper()
	return "DOCKER_HOST=unix://" + hermetic.Socket(t)
}

// withJava returns a PATH that has nothing but java.
func withJava(t *testing.T) string {
	t.Helper()
	java, err := exec.LookPath("java")
	if err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	require.NoError(t, os.Symlink(java, filepath.Join(dir, "java")))
	return "PATH=" + dir
}

func TestNeitherDockerNorJavaNamesBothWays(t *testing.T) {
	t.Parallel()
	out := badInput(t, 10*time.Second, nil, "BROKERFAULT_BACKEND=auto", "PATH=", noEngine(t))
	for _, want := range []string{
		"nowhere to run a broker; a container engine or Java 25 with Maven 3.10 is needed",
		"container: no container engine responds at DOCKER_HOST=", "start Docker",
		"process: no java that runs the brokers: java is not in PATH", "install Java 25",
	} {
		require.Contains(t, out, want)
	}
}

func TestJavaWithoutMavenCannotFillAnEmptyCache(t *testing.T) {
	t.Parallel()
	out := badInput(t, 15*time.Second, nil, "BROKERFAULT_BACKEND=auto", "BROKERFAULT_CACHE="+t.TempDir(), withJava(t), noEngine(t))
	require.Contains(t, out, "this machine has no working Maven")
	require.Contains(t, out, "install Maven")
}

func TestOldJavaIsNamed(t *testing.T) {
	for printed, want := range map[string]string{
		`openjdk version "11.0.22" 2024-01-16`: "is Java 11: install Java 25",
		`java version "1.8.0_402"`:             "is Java 8: install Java 25",
		"no version at all":                    "prints no version",
	} {
		t.Run(want, func(t *testing.T) {
			dir := t.TempDir()
			script := "#!/bin/sh\necho '" + printed + "' >&2\n"
			require.NoError(t, os.WriteFile(filepath.Join(dir, "java"), []byte(script), 0o755))
			out := badInput(t, 10*time.Second, nil, "BROKERFAULT_BACKEND=process", "PATH="+dir)
			require.Contains(t, out, want)
		})
	}
}

func TestColdCacheWithoutMavenSaysWhatToInstall(t *testing.T) {
	t.Parallel()
	out := badInput(t, 15*time.Second, nil, "BROKERFAULT_BACKEND=process", "BROKERFAULT_CACHE="+t.TempDir(), withJava(t))
	require.Contains(t, out, "this machine has no working Maven")
	require.Contains(t, out, "install Maven 3.10 or newer, or let Docker run Maven with BROKERFAULT_BACKEND=container")
}

func TestCacheThatCannotBeWrittenIsNamed(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "cache")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	out := badInput(t, 15*time.Second, nil, "BROKERFAULT_BACKEND=process", "BROKERFAULT_CACHE="+file, withJava(t))
	require.Contains(t, out, `write the cache directory "`+file+`"`)
	require.Contains(t, out, "name another directory with BROKERFAULT_CACHE")
}

func TestBadSettingIsNamedWithWhatItTakes(t *testing.T) {
	t.Parallel()
	for entry, want := range map[string]string{
		"BROKERFAULT_BACKED=process": "BROKERFAULT_BACKED is not a setting; there are BROKERFAULT_BACKEND",
		"BROKERFAULT_SCALE=fast":     `BROKERFAULT_SCALE="fast": it takes a number from 1 to 100`,
		"BROKERFAULT_BACKEND=podman": `BROKERFAULT_BACKEND="podman": it takes auto, container or process`,
		"BROKERFAULT_PULSAR=latest":  `BROKERFAULT_PULSAR="latest": it takes a version`,
	} {
		t.Run(entry, func(t *testing.T) {
			require.Contains(t, badInput(t, 10*time.Second, nil, entry), want)
		})
	}
}

func TestVersionThatDoesNotExistComesWithMavensWords(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	for _, tool := range []string{"java", "mvn"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip(err)
		}
	}
	out := badInput(t, 2*time.Minute, nil, "BROKERFAULT_BACKEND=process", "BROKERFAULT_PULSAR=2.99.99", "BROKERFAULT_CACHE="+t.TempDir())
	require.Contains(t, out, "get the jars of ")
	require.Contains(t, out, "2.99.99")
	require.Contains(t, out, "this version does not exist")
}

func TestBrokerThatDiesWhileStartingShowsItsException(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	taken, err := new(net.ListenConfig).Listen(t.Context(), "tcp4", "127.0.0.1:0")
	require.NoError(t, err)
	defer taken.Close()
	port := strconv.Itoa(taken.Addr().(*net.TCPAddr).Port)
	for name, test := range map[string]struct{ place, port, want string }{
		"bad value in a process":   {"process", "nonsense", "nonsense"},
		"bad value in a container": {"container", "nonsense", "nonsense"},
		"port in use in a process": {"process", port, "Address already in use"},
	} {
		t.Run(name, func(t *testing.T) {
			if test.place != places(t)[0] || test.port == port {
				fullProfile(t)
			}
			requirePlace(t, test.place)
			// The message shows that the broker's exit ended the wait, not the readiness timeout.
			out := badInput(t, 5*time.Minute, map[string]string{"brokerServicePort": test.port}, "BROKERFAULT_BACKEND="+test.place)
			require.Regexp(t, `pulsar exited unexpectedly \(exit status 1\); pulsar has logged: [^;]*Exception.*`+test.want, out)
		})
	}
}

// It takes about a minute, and a further release of RocketMQ.
func TestBrokerThatKeepsLoggingADefectEndsItsStart(t *testing.T) {
	tier.Harness(t)
	fullProfile(t)
	requireRuntime(t)
	t.Parallel()
	d, _ := scenario(t, func(tb testing.TB) {
		// The store needs popConsumerKVServiceInit too.
		New(tb, Case{}).StartRocketMQ(RocketMQSpec{Version: "5.3.3", Config: map[string]string{"popConsumerKVServiceEnable": "true"}})
	})
	d.RequireVerdict(t, "environment")
	reason := d.Attrs()["reason"]
	require.Regexp(t, `^start rocketmq 5.3.3: wait until it is ready: broker keeps logging java.lang.NullPointerException`, reason)
	require.Less(t, len(reason), 1000)
}

func TestInvalidTrialInTheSettingsEndsTheCase(t *testing.T) {
	t.Setenv("BROKERFAULT_TRIALS", "nonsense")
	d, _ := scenario(t, func(tb testing.TB) { New(tb, Case{}) })
	d.RequireVerdict(t, "environment")
	require.Contains(t, d.Attrs()["reason"], `BROKERFAULT_TRIALS="nonsense"`)
}
