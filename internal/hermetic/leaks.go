package hermetic

import (
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"runtime/pprof"
	"testing"
	"time"
)

// MainWithoutLeaks runs a package's tests and exits. It fails the package if their goroutines still run five seconds
// later. A library for this would become a dependency of every user.
func MainWithoutLeaks(m *testing.M) {
	// The first use of signals, as by fuzzing, starts a goroutine that never ends.
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt)
	signal.Stop(signals)
	before := runtime.NumGoroutine()
	code := m.Run()
	for began := time.Now(); code == 0 && runtime.NumGoroutine() > before; time.Sleep(10 * time.Millisecond) {
		if time.Since(began) > 5*time.Second {
			fmt.Fprintf(os.Stderr, "the tests have left goroutines running; there were %d before:\n", before)
			_ = pprof.Lookup("goroutine").WriteTo(os.Stderr, 1) // The package fails in any case.
			code = 1
		}
	}
	os.Exit(code)
}
