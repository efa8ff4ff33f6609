package rocketmqproxy

import "testing"

// secondTier has the tests that plain go test leaves out.
var secondTier = []func(*testing.T){
	TestProducerFailsOverToTheOtherProxy,
	TestCheckResolvesTransactionsWhoseEndWasLost,
	TestCheckResolvesTransactionsAfterBrokerWasKilled,
	TestDelayedMessagesSurviveKilledBroker,
}
