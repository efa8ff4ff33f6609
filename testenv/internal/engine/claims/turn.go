package claims

import (
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/system/platform"
)

// turnPatience is about as long as a suite keeps two CPUs busy. One that takes longer is mostly waiting.
const turnPatience = 4 * time.Minute

var processTurn scheduler.SharedTurn

// awaitTurn waits for the suites in other packages of the same go test, and returns the function that ends the
// turn. A suite saturates two CPUs. Its brokers and clients use CPU time even while they wait, so two suites
// on the same CPUs take longer than one after the other.
func awaitTurn(t *testing.T) (leave func()) {
	t.Helper()
	// The claims report an invalid setting, or a system without a supervisor.
	if s, err := settings.FromEnvironment(); err != nil || s.List || testing.Short() || supervisor.Supported() != nil {
		return func() {}
	}
	session, err := supervisor.Current()
	if err != nil {
		return func() {}
	}
	among := scheduler.Turnstile{Dir: session.TurnsDir(), Places: max(1, platform.CPUs()/2), Run: "suites" + strconv.Itoa(os.Getppid())}
	return processTurn.Join(t.Context(), among, turnPatience, t.Name(), func(other scheduler.Turn) {
		t.Logf("waits for the suite of another package (%s, running for %v)", other.Who, time.Since(other.Since).Round(time.Second))
	})
}
