package testenv

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// testify stands for the client, and one of its functions for a call that hangs.
var testify = Client{Module: "github.com/stretchr/testify", Symbol: assert.Condition}

func TestCallThatHangsInTheClientBlamesItWithoutAWitness(t *testing.T) {
	const budget = time.Minute
	sleeps := func() bool {
		time.Sleep(2 * budget)
		return true
	}
	hangs := func(context.Context) error { //nolint:unparam // It is a Probe.
		assert.Condition(t, sleeps)
		return nil
	}
	hangsLate := func() Probe {
		began := time.Now()
		return func(ctx context.Context) error {
			if time.Since(began) < budget-time.Second {
				return errTimeout
			}
			return hangs(ctx)
		}
	}
	hangsInTest := func(context.Context) error { //nolint:unparam // It is a Probe.
		sleeps()
		return nil
	}
	for name, c := range map[string]struct {
		probe func() Probe
		// ready is the broker's probe after the fault is healed. Nil leaves the fault active.
		ready   Probe
		atFault string
	}{
		"during the fault":           {func() Probe { return hangs }, nil, "client"},
		"on a broker that is ready":  {func() Probe { return hangs }, succeeds, "client"},
		"on a broker that is not":    {func() Probe { return hangs }, NoRetry(times), "broker"},
		"in the code of the test":    {func() Probe { return hangsInTest }, nil, "unknown"},
		"just before the wait's end": {hangsLate, nil, "unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			log := filepath.Join(t.TempDir(), "kafka-1.log")
			d := timedScenario(t, func(tb testing.TB) {
				e := New(tb, Case{Client: testify})
				fault := e.Inject(harmless.Lasting())
				if c.ready != nil {
					withFake(e, &fakeNode{log: log})
					e.leases.All()[0].Plan().Ready = c.ready
					fault.Heal()
				}
				e.Recovers("Close returns", budget, c.probe())
			})
			d.requireVerdict(t, "not recovered")
			require.Equal(t, c.atFault, d.attrs["at_fault"], d.text())
			if c.atFault == "client" {
				require.Contains(t, d.text(), "assert.Condition")
			}
		})
	}
}
