package supervisor

import (
	"fmt"
	"os"
	"slices"
	"time"
)

const parentEvery = 500 * time.Millisecond

// goTest is the PID of the go test that started this program, or 0. It is read at program start,
// before go test can have exited.
var goTest = startedByGoTest()

// startedByGoTest returns the parent's PID if the parent is go test, recognized by a flag that only it sets, or else 0.
// With go test -exec, the parent is the program that -exec names. That program may exit while the test continues, so it
// is not watched.
func startedByGoTest() int {
	parent := os.Getppid()
	if !slices.Contains(os.Args, "-test.paniconexit0") || programName(parent) != "go" {
		return 0
	}
	return parent
}

// endWithGoTest exits this program, and so ends everything that it started, once its go test has
// exited: after a kill -9 of go test alone, nobody would read the result.
func endWithGoTest() {
	if goTest == 0 {
		return
	}
	if os.Getppid() == goTest {
		time.AfterFunc(parentEvery, endWithGoTest) // A timer leaves no goroutine for a leak detector to find.
		return
	}
	fmt.Fprintln(os.Stderr, "go test exited before its test binary, so the test binary exits too")
	os.Exit(1)
}
