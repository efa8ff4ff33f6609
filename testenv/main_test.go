package testenv

import (
	"os"
	"testing"
)

func TestMain(m *testing.M) {
	SetParallel(6)
	os.Exit(m.Run())
}

// startsBrokers skips a test where only short ones are wanted.
func startsBrokers(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("it starts brokers")
	}
}

// isFull reports whether the profile is the nightly one.
func isFull() bool { return os.Getenv("BROKERFAULT_PROFILE") == "full" }

// fullProfile skips a test that repeats, with a further version or variant, what others cover.
func fullProfile(t *testing.T) {
	t.Helper()
	startsBrokers(t)
	if !isFull() {
		t.Skip("it needs BROKERFAULT_PROFILE=full")
	}
}
