package kafkatxn

import "testing"

// secondTier lists the tests that plain go test skips: those that need a cluster of their own, and those without a
// known bug that take a shared broker away from the other cases.
var secondTier = []func(*testing.T){
	// These need brokers with settings that no other case has.
	TestHangingTransactionWithVerificationOffReproduces,
	TestMemberJoinsAtNewCoordinatorWhileOldOneHangs,
	TestCloseReturnsWhileMemberJoinsAtHungCoordinator,

	// These kill or pause a broker.
	TestCommitFailsOverAfterCoordinatorIsKilled,
	TestCommitOutlastsKilledCoordinator,
	TestCommitOutlastsPausedCoordinator,
}
