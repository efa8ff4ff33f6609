package cached

import (
	"testing"

	"github.com/brokerfault/brokerfault/testenv/internal/settings"
)

// This read is too early for go test to track.
var _, _ = settings.FromEnvironment()

func TestReads(*testing.T) { _, _ = settings.FromEnvironment() }

func TestDisables(t *testing.T) {
	if err := settings.DisableCache(); err != nil {
		t.Fatal(err)
	}
}
