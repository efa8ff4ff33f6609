package kafkatxn

import "testing"

// secondTier lists the tests that plain go test skips: those that need a dedicated cluster, and those that take a
// shared broker away from the other cases without finding a bug of their own.
var secondTier = []func(*testing.T){
	// These need brokers with settings that no other case has.
	TestHangingTransactionWithVerificationOffReproduces,
	TestMemberJoinsAtNewCoordinatorWhileOldOneHangs,
	TestCloseReturnsWhileMemberJoinsAtHungCoordinator,

	// These kill or pause a broker.
	TestCommitFailsOverAfterCoordinatorIsKilled,
	TestCommitOutlastsKilledCoordinator,
	TestCommitOutlastsPausedCoordinator,
	// This occupies three brokers for a minute, and commit-takeover finds its bug in every run.
	TestConsumeTransformProduceIsExactlyOnceUnderKillsAndPauses,
}
