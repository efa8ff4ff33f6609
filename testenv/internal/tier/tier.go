// Package tier divides the tests of this repository into three sizes. It leaves users' tests alone.
//
//	go test -short ./...          the unit tests, without Java or Docker
//	go test ./...                 also the four founding scenario packages, and the core of the other cases
//	go test -tags harness ./...   also all other cases, and the harness's tests that need a JVM, Maven or the compiler
package tier

import "testing"

// Harness skips a test of the harness itself, unless go test has -tags harness and no -short.
func Harness(t testing.TB) {
	t.Helper()
	if !harness || testing.Short() {
		t.Skip("a test of the harness: it needs go test -tags harness, without -short")
	}
}
