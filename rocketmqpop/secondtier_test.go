package rocketmqpop

import "testing"

// secondTier has the tests that plain go test leaves out.
var secondTier = []func(*testing.T){
	TestMessageComesAgainAfterRenewalToSameDeadline,
	TestGroupGetsAllMessagesOfRecreatedTopic,
	TestOrderlyGroupGetsAllMessagesAfterPullConsumer,
	TestOffsetResetUnblocksOrderlyGroup,
}
