package kafkaproducer

import "testing"

// secondTier has the tests that plain go test leaves out.
var secondTier = []func(*testing.T){
	TestEverySendThatWaitedForBytesGoesOnAfterBrokerHung,
	TestProducerGoesOnAfterSendsThatWaitedForRoomWereCanceled,
	TestRecordsAfterAGivenUpOneAreStored,
	TestRecordsWaitForALeader,
	TestClientOfAPatternSendsToANewTopicAfterAnOutage,
}
