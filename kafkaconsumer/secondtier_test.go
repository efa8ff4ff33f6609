package kafkaconsumer

import "testing"

// secondTier has the tests that plain go test leaves out.
var secondTier = []func(*testing.T){
	TestMemberThatCommitsEachRecordReadsOnAfterItsCoordinatorMoved,
	TestLateMarkDoesNotRewindTheGroup,
	TestConsumerReadsOnWithoutItsNearestBroker,
	TestConsumerReadsWhatRetentionHasLeft,
	TestFencedMemberRejoins,
	TestConsumerStartsAfterAnOversizedCommit,
	TestGroupResumesAfterItsFirstStaticMemberJoins,
	TestRetentionOutlastsAChangeOfAnotherSetting,
	TestConsumerDetectsATruncationWhileMetadataHasNoEpoch,
	TestShareConsumerFollowsItsCoordinator,
	TestShareConsumerOutlastsAKilledLeader,
	TestShareConsumerOutlastsALostAcknowledgement,
}
