// Package goroutine tells the callers of a function apart.
package goroutine

import (
	"runtime"
	"strings"
)

// ID returns the number of the calling goroutine. Only the first line of its stack trace has it: "goroutine 7 [running]:".
func ID() string {
	var start [64]byte
	return strings.Fields(string(start[:runtime.Stack(start[:], false)]))[1]
}

// Entry returns the name of the function with which the calling goroutine has begun, such as "testing.tRunner".
func Entry() string {
	var last [2]uintptr // The outermost frame is runtime.goexit.
	var page [64]uintptr
	for skip := 0; ; skip += len(page) {
		n := runtime.Callers(skip, page[:])
		for _, pc := range page[max(0, n-len(last)):n] {
			last = [2]uintptr{last[1], pc}
		}
		if n < len(page) {
			frame, _ := runtime.CallersFrames(last[:]).Next()
			return frame.Function
		}
	}
}
