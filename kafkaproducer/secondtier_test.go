package kafkaproducer

import "testing"

// secondTier lists the tests that plain go test skips.
var secondTier = []func(*testing.T){
	TestEverySendThatWaitedForBytesGoesOnAfterBrokerHung,
	TestProducerGoesOnAfterSendsThatWaitedForRoomWereCanceled,
	TestRecordsAfterAGivenUpOneAreStored,
	TestRecordsWaitForALeader,
	TestClientOfAPatternSendsToANewTopicAfterAnOutage,
	TestFirstBatchToANewPartitionCanBeRetried,
	TestFirstBatchOfATransactionCanBeRetried,
}
