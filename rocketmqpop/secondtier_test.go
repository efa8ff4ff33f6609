package rocketmqpop

import "testing"

// secondTier lists the tests that plain go test skips: it runs only the incident, its steps, and the known bugs that
// need no other cluster than those and no restart.
var secondTier = []func(*testing.T){
	// These restart or pause a node.
	TestPushConsumerResumesAfterProxyRestart,
	TestSimpleConsumerResumesAfterProxyRestart,
	TestOrderIsKeptAlthoughProxyForgotGroup,
	TestOrderIsKeptIfProxyRemembersGroup,
	TestConsumersResumeAfterBrokerRestart,
	TestConsumersResumeAfterBrokerHung,

	// These need a cluster without PopKv.
	TestConcurrentRetriesNeverGetEmptyResponseWithoutPopKV,
	TestVisibleMessageWakesPollOfUnorderedGroupWithoutPopKV,
	TestSameAttemptFindsSameMessagesWithoutPopKV,

	// These have no known bug, and are not steps of the incident.
	TestFailedAckIsRetried,
	TestMessageIsRedeliveredAfterFailedChangeOfInvisibleTime,
	TestVisibleMessageWakesPollOfOrderlyGroup,
}
