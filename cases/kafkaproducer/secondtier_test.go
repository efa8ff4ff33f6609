package kafkaproducer

import "testing"

// secondTier lists the tests that plain go test skips: those that need three brokers, a dedicated one, or another release.
var secondTier = []func(*testing.T){
	// These share three brokers, and each restarts one of them.
	TestRecordAfterACanceledOneIsStored,
	TestRecordsWaitForALeader,

	// This one needs three brokers with a setting that no other case has.
	TestTopicThatWasRecreatedWhileABrokerWasDownTakesWrites,

	// Each of these restarts a dedicated broker.
	TestBrokerStartsAlthoughAPartitionLacksItsTopicID,
	TestBrokerWithoutADelayForDeletionsShutsDown,

	// This is the only case on Kafka 4.
	TestFirstBatchOfATransactionCanBeRetried,
}
