package testenv

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCaseWithoutAFaultIsJudged(t *testing.T) {
	loses := func(context.Context) error { return WithSymptom(Loss, errTimeout) }
	fails := func(e *Env) { e.Check("it reads", loses) }
	for name, c := range map[string]struct {
		about                  About
		ready                  Probe
		run                    func(*Env)
		verdict, kind, atFault string
	}{
		"its wait passes": {run: func(e *Env) { e.Check("it reads", succeeds) }, verdict: "recovered"},
		"its wait fails":  {ready: succeeds, run: fails, verdict: "not recovered", kind: "wait-failed", atFault: "client"},
		"the broker is not ready": {
			ready: NoRetry(times), run: fails, verdict: "not recovered", kind: "wait-failed", atFault: "broker",
		},
		"its claim is about the broker": {
			about: AboutBroker, ready: succeeds, run: fails, verdict: "not recovered", kind: "wait-failed", atFault: "unknown",
		},
		"its own witness decides": {
			ready: succeeds, verdict: "not recovered", kind: "wait-failed", atFault: "broker",
			run: func(e *Env) {
				e.Witness("another library reads", Independent(NoRetry(times)))
				fails(e)
			},
		},
		"it has no wait":     {run: func(*Env) {}, verdict: "environment", kind: "bad-scenario"},
		"it injects a fault": {run: func(e *Env) { e.Inject(harmless) }, verdict: "environment", kind: "bad-scenario"},
		"its set-up fails":   {run: func(e *Env) { e.t.FailNow() }, verdict: "environment", kind: "assertion"},
	} {
		t.Run(name, func(t *testing.T) {
			d, _ := scenario(t, func(tb testing.TB) {
				e := New(tb, Case{NoFault: true, About: c.about})
				if c.ready != nil {
					withFake(e, &fakeNode{log: filepath.Join(t.TempDir(), "kafka-1.log")})
					e.leases.All()[0].Plan().Ready = c.ready
				}
				c.run(e)
			})
			d.requireVerdict(t, c.verdict)
			require.Equal(t, c.verdict != "recovered", d.Failed())
			require.Equal(t, c.kind, d.attrs["reason_kind"])
			require.Equal(t, c.atFault, d.attrs["at_fault"])
		})
	}
}
