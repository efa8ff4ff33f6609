package pulsarconsumer

import "testing"

// secondTier lists the tests that plain go test skips, because they need a second broker or have no known bug.
var secondTier = []func(*testing.T){
	// These kill and restart a broker, so they cannot use the one of the concurrent cases.
	TestConsumerResumesAfterKilledBrokerLostItsAcknowledgements,
	TestWaitingZeroQueueConsumerResumesAfterBrokerWasKilled,
	TestDelayedMessagesArriveWhenDueAfterTheBrokerWasKilled,
	TestAcknowledgementsSurviveARestartWithAnotherRangeSet,

	// This has no known bug.
	TestReaderWithAnExclusiveStartRepeatsNothingAfterAReconnect,
}
