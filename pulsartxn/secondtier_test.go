package pulsartxn

import (
	"os"
	"testing"

	"github.com/brokerfault/brokerfault/internal/tier"
)

func TestMain(m *testing.M) { os.Exit(tier.Cases(m, secondTier...)) }

// secondTier has the tests that plain go test leaves out.
var secondTier = []func(*testing.T){
	TestClientCommitsTransactionsAfterItsBrokerWasKilled,
	TestReaderReachesTheEndOfATopicWithTransactions,
	TestMessageOfAnAbortedTransactionIsNotDelivered,
	TestMessageAfterATransactionIsDelivered,
}
