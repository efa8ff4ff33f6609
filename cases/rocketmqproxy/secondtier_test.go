package rocketmqproxy

import "testing"

// secondTier lists the tests that plain go test skips.
var secondTier = []func(*testing.T){
	// This one waits for a minute.
	TestProducerReplacesSilentConnection,

	// These have no known bug, and need a second cluster.
	TestCheckResolvesTransactionsWhoseEndWasLost,
	TestCheckResolvesTransactionsAfterBrokerWasKilled,
	TestDelayedMessagesSurviveKilledBroker,
}
