package rocketmqbroker

import "testing"

// secondTier lists the tests that plain go test skips.
var secondTier = []func(*testing.T){
	TestMessageStoredDuringItsReceiveIsRedelivered,
	TestKilledDLedgerBrokerKeepsItsOldestMessage,
	TestKilledDLedgerBrokerKeepsItsNewestMessages,
	TestOffsetResetOfNewGroupSurvivesRestart,
	TestRecreatedGroupDoesNotInheritOffsetReset,
	TestGroupResumesBelowItsLimitOfUnacknowledgedMessages,
	TestDelayedMessageSurvivesFailedWrite,
}
