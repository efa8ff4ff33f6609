package kafkatxn

import "testing"

// secondTier lists the tests that plain go test skips: those that have no known bug, and need a dedicated broker or
// take a shared one away from the other cases.
var secondTier = []func(*testing.T){
	// This needs a broker with settings that no other case has.
	TestHangingTransactionWithVerificationOffReproduces,

	// These kill or pause a broker.
	TestCommitFailsOverAfterCoordinatorIsKilled,
	TestCommitOutlastsKilledCoordinator,
	TestCommitOutlastsPausedCoordinator,
}
