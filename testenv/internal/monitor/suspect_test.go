package monitor

import (
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/monitor/spintest"
	"github.com/brokerfault/brokerfault/testenv/internal/panicking"
)

func callOnce(call func()) { call() }

func inSpintest(f runtime.Frame) bool { return strings.HasPrefix(f.Function, spintest.Module) }

// Package assert stands for a client that calls a handler on its own goroutine, and package spintest for the service.
func TestLoopInTheServicesHandlerIsNotTheClients(t *testing.T) {
	var b spintest.Buffer
	defer b.Close()
	b.IsFull.Store(true)
	panicking.Label(t.Name())
	go assert.NotPanics(t, b.Reserve)
	client := Suspect{Test: t.Name(), Modules: []string{"github.com/stretchr/testify"}, IsOfService: inSpintest}
	var profile string
	for began := time.Now(); !strings.Contains(profile, "(*Buffer).Reserve+"); profile = Profile() {
		require.Less(t, time.Since(began), time.Minute)
	}
	own, called := client.RunningIn(profile)
	assert.NotContains(t, fmt.Sprint(own, called), "NotPanics")
}

func TestLoopIsTheClientsOnlyIfTheCaseCannotBeRepeatingTheCall(t *testing.T) {
	const nothing, location = `^map\[\]$`, `:spintest.\(\*Buffer\).Reserve at spintest.go:\d+\]$`
	for name, tt := range map[string]struct {
		start       func(b *spintest.Buffer, stop *atomic.Bool)
		own, called string
	}{
		"a goroutine of the client": {
			func(b *spintest.Buffer, _ *atomic.Bool) { b.ReserveInBackground() }, `ReserveInBackground\.\w+` + location, nothing,
		},
		"a call of the harness": {
			func(b *spintest.Buffer, _ *atomic.Bool) { go callOnce(b.Reserve) }, `\[a call of .*` + location, nothing,
		},
		"a call of the case": {
			func(b *spintest.Buffer, _ *atomic.Bool) { go func() { b.Reserve() }() }, nothing, `the case's call of .*` + location,
		},
		"a call of the case's handler": {
			func(b *spintest.Buffer, _ *atomic.Bool) { b.Handle(func() { b.Reserve() }) }, nothing, `the case's call of .*` + location,
		},
		"the case's own code": {
			func(b *spintest.Buffer, stop *atomic.Bool) { b.Handle(func() { spin(stop) }) }, nothing, nothing,
		},
		"the client of another test": {
			func(b *spintest.Buffer, _ *atomic.Bool) { panicking.Label("other"); b.ReserveInBackground() }, nothing, nothing,
		},
	} {
		t.Run(name, func(t *testing.T) {
			var b spintest.Buffer
			var stop atomic.Bool
			defer b.Close()
			defer stop.Store(true)
			b.IsFull.Store(true)
			panicking.Label(t.Name())
			tt.start(&b, &stop)
			client := Suspect{
				Test: t.Name(), Modules: []string{spintest.Module}, Caller: panicking.FunctionName(callOnce), IsOfService: inSpintest,
			}
			require.EventuallyWithT(t, func(c *assert.CollectT) {
				profile := Profile()
				assert.Regexp(c, `\(\*Buffer\)\.Reserve\+|monitor\.spin\+`, profile)
				own, called := client.RunningIn(profile)
				assert.Regexp(c, tt.own, fmt.Sprint(own))
				assert.Regexp(c, tt.called, fmt.Sprint(called))
			}, time.Minute, 10*time.Millisecond)
		})
	}
}
