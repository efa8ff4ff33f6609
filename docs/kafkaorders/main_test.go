package kafkaorders

import (
	"os"
	"testing"

	"github.com/brokerfault/brokerfault/internal/tier"
)

// Plain go test runs only the README's example.
func TestMain(m *testing.M) {
	os.Exit(tier.Cases(m, TestBrokerKilled, TestDelivery, TestOrderIsStoredOnce, TestPoison, TestRebalance, TestTakeover))
}
