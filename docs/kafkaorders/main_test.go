package kafkaorders

import (
	"os"
	"testing"

	"github.com/brokerfault/brokerfault/internal/tier"
)

// Each example needs a dedicated broker, so plain go test runs only the README's.
func TestMain(m *testing.M) { os.Exit(tier.Cases(m, TestRebalance)) }
