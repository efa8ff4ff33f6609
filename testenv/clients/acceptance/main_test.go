package acceptance

import (
	"context"
	"fmt"
	"net"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

const budget = time.Minute

func TestMain(m *testing.M) {
	net.DefaultResolver = testenv.Resolver()              // It sends no queries to a DNS server.
	_ = os.Setenv("TESTCONTAINERS_RYUK_DISABLED", "true") // Its image would have to be pulled.
	testenv.SetParallel(12)
	os.Exit(m.Run())
}

// outcome is a testing.TB that records what a case reports, so that the case can fail without failing the test.
type outcome struct {
	testing.TB

	mu       sync.Mutex
	attrs    map[string]string
	text     strings.Builder
	failed   bool
	cleanups []func()
}

// ExpectsWarnings keeps the warnings of the case out of the output of go test.
func (*outcome) ExpectsWarnings() {}

func runCase(t testing.TB, client any, steps func(*testenv.Env), c ...testenv.Case) *outcome {
	o := &outcome{TB: t, attrs: map[string]string{}}
	var done sync.WaitGroup
	done.Go(func() {
		defer func() {
			for _, f := range o.cleanups {
				defer f()
			}
		}()
		steps(testenv.Incident(o, "", client, c...))
	})
	done.Wait()
	return o
}

func (o *outcome) requireVerdict(verdict, reason string) {
	o.Helper()
	require.Equal(o.TB, verdict, o.attrs["verdict"], o.text.String())
	require.Contains(o.TB, o.attrs["reason"], reason)
}

func (o *outcome) Attr(key, value string) {
	o.Log(key, value)
	if of, part, is := evidence.Continues(key, value); is {
		o.attrs[of] += part
		return
	}
	o.attrs[key] = value
}

func (o *outcome) Log(args ...any) {
	o.mu.Lock()
	defer o.mu.Unlock()
	fmt.Fprintln(&o.text, args...)
}

func (o *outcome) Cleanup(f func())                  { o.cleanups = append(o.cleanups, f) }
func (o *outcome) Fail()                             { o.failed = true }
func (o *outcome) Failed() bool                      { return o.failed }
func (o *outcome) FailNow()                          { o.Fail(); runtime.Goexit() }
func (o *outcome) Logf(format string, args ...any)   { o.Log(fmt.Sprintf(format, args...)) }
func (o *outcome) Error(args ...any)                 { o.Log(args...); o.Fail() }
func (o *outcome) Errorf(format string, args ...any) { o.Logf(format, args...); o.Fail() }
func (o *outcome) Fatal(args ...any)                 { o.Log(args...); o.FailNow() }
func (o *outcome) Fatalf(format string, args ...any) { o.Logf(format, args...); o.FailNow() }

// newOwner returns an Env that only starts brokers, as a team's own set-up would.
func newOwner(t testing.TB) *testenv.Env {
	env := testenv.New(t, testenv.Case{Client: testenv.NoClient, NoFault: true})
	env.Within("the owner has nothing to check", budget, func(ctx context.Context) error { return ctx.Err() })
	return env
}
