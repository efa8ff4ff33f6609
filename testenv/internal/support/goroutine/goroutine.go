// Package goroutine identifies goroutines, and records those whose results a test sees.
package goroutine

import (
	"runtime"
	"strings"
	"sync"
)

// ID returns the number of the calling goroutine. Only the first line of its stack trace has it: "goroutine 7 [running]:".
func ID() string {
	var start [64]byte
	return strings.Fields(string(start[:runtime.Stack(start[:], false)]))[1]
}

var foreground sync.Map

// Foreground records that a test sees the results of the calling goroutine, until end is called. Unlike a profiler label, that
// does not pass on to the goroutines that it starts.
func Foreground() (end func()) {
	id := ID()
	foreground.Store(id, true)
	return func() { foreground.Delete(id) }
}

// IsInForeground reports whether [Foreground] applies to the calling goroutine.
func IsInForeground() bool {
	_, is := foreground.Load(ID())
	return is
}
