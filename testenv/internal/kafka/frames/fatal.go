package frames

import "github.com/twmb/franz-go/pkg/kmsg"

// The codes of errors that a client need not retry.
const (
	tooLarge          = 10
	topicDenied       = 29
	groupDenied       = 30
	transactionDenied = 53
)

// fatal has what a broker sends while an ACL is missing or a topic's limit is too low.
var fatal = map[kmsg.Key][]int16{
	kmsg.Produce: {tooLarge, topicDenied}, kmsg.Fetch: {topicDenied}, kmsg.ListOffsets: {topicDenied}, kmsg.OffsetForLeaderEpoch: {topicDenied}, kmsg.Metadata: {topicDenied},
	kmsg.JoinGroup: {groupDenied}, kmsg.SyncGroup: {groupDenied}, kmsg.Heartbeat: {groupDenied}, kmsg.OffsetCommit: {groupDenied}, kmsg.OffsetFetch: {groupDenied},
	kmsg.AddPartitionsToTxn: {topicDenied}, kmsg.AddOffsetsToTxn: {groupDenied}, kmsg.TxnOffsetCommit: {groupDenied}, kmsg.EndTxn: {transactionDenied},
}

// FatalFailures returns the rejections of a request after which a client may give up. [Failure.Check] rejects them.
func FatalFailures(key kmsg.Key) (all []Failure) {
	for _, code := range fatal[key] {
		all = append(all, Failure{key, code, false})
	}
	return all
}
