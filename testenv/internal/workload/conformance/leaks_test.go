package conformance_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/memory"
)

func TestClientThatDoesNotCloseIsExplainedOnlyByAPendingCall(t *testing.T) {
	t.Setenv("BROKERFAULT_SCALE", "1")
	t.Setenv(evidence.KeepGoing, "1")
	for bug, want := range map[memory.Bug]struct{ claim, follows, waits string }{
		memory.SendHangs:        {"close-during-outage", "producer/returns", "10s"},
		memory.StallsAfterError: {"refresh-fails", "", "1m15s"},
	} {
		o := simulate(t, testenv.Case{}, func(t testing.TB, env *testenv.Env, b *memory.Broker) {
			c := claim(want.claim)
			client := b.Client(memory.Options{Bug: bug, Uses: c.Uses})
			client.Release = b.Client(memory.Options{Bug: memory.ReleaseHangs}).Release
			c.Test(t, env, b, client)
		})
		closes := seq.Find(o.checks(t, "failed_checks"), func(f evidence.FailedCheck) bool { return f.Check == "client/closes" })
		require.Contains(t, closes.Reason, want.waits, "%v", o)
		require.Equal(t, want.follows, closes.Follows, bug)
	}
}
