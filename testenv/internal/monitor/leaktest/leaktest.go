// Package leaktest fails a package whose tests leave goroutines running. It avoids a third-party dependency, which all
// users would inherit.
package leaktest

import (
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/monitor"
)

// Main runs the tests and exits. Their goroutines get five seconds to end.
func Main(m *testing.M) {
	// The first use of signals, as by fuzzing, starts a goroutine that never ends.
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt)
	signal.Stop(signals)
	before := runtime.NumGoroutine()
	code := m.Run()
	for began := time.Now(); code == 0 && runtime.NumGoroutine() > before; time.Sleep(10 * time.Millisecond) {
		if time.Since(began) > 5*time.Second {
			fmt.Fprintf(os.Stderr, "the tests have left goroutines running; there were %d before:\n%s", before, monitor.Profile())
			code = 1
		}
	}
	os.Exit(code)
}
