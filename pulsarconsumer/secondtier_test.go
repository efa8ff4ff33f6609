package pulsarconsumer

import "testing"

// secondTier has the tests that plain go test leaves out.
var secondTier = []func(*testing.T){
	TestConsumerGoesOnAfterItsAcknowledgementsWereLostWithTheBroker,
	TestConsumerGetsAMessageThatWasInterrupted,
	TestConsumerKeepsItsPartitionsWhenANewOneIsNotReady,
	TestReaderWithAnInclusiveStartRepeatsNothingAfterAReconnect,
	TestReaderWithAnExclusiveStartRepeatsNothingAfterAReconnect,
	TestConsumerSkipsNothingWhenItsReconnectIsInterrupted,
	TestConsumerIsUnblockedByItsAcknowledgements,
	TestWaitingZeroQueueConsumerGoesOnAfterBrokerWasKilled,
}
