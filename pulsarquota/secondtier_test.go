package pulsarquota

import "testing"

// secondTier lists the tests that plain go test skips, because they need a dedicated cluster or have no known bug.
var secondTier = []func(*testing.T){
	// This needs a cluster of two brokers, and finds the same bug as the incident.
	TestBlockedProducerFollowsItsTopicToAnotherBroker,

	// These have no known bug, and pause or kill their broker.
	TestProducerSendsAgainAfterBrokerHung,
	TestFlushAndCloseReturnWhileBrokerIsDown,

	// These have no known bug.
	TestEvictionDropsTheOldestMessagesAndRejectsNoSend,
	TestFlushAndCloseReturnWhileBlocked,
	TestCreateProducerFailsPromptlyUntilBacklogIsCleared,
	TestHeldSendsCompleteAfterBacklogIsCleared,
}
