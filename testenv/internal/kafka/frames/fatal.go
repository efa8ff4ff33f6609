package frames

import "github.com/twmb/franz-go/pkg/kmsg"

// The codes of errors that a client need not retry.
const (
	outOfRange        = 1
	corrupt           = 2
	tooLarge          = 10
	topicDenied       = 29
	groupDenied       = 30
	outOfSequence     = 45
	expiredProducer   = 49
	transactionDenied = 53
	unknownProducer   = 59
)

// fatal has what a broker sends while an ACL is missing or a topic's limit is too low, after an unexpected exception,
// and when it has lost a part of its state.
var fatal = map[kmsg.Key][]int16{
	kmsg.Produce:              {tooLarge, topicDenied, corrupt, serverError, outOfSequence, unknownProducer},
	kmsg.Fetch:                {topicDenied, outOfRange},
	kmsg.ListOffsets:          {topicDenied},
	kmsg.OffsetForLeaderEpoch: {topicDenied},
	kmsg.Metadata:             {topicDenied},
	kmsg.FindCoordinator:      {serverError},
	kmsg.JoinGroup:            {groupDenied},
	kmsg.SyncGroup:            {groupDenied, serverError},
	kmsg.Heartbeat:            {groupDenied},
	kmsg.OffsetCommit:         {groupDenied, serverError},
	kmsg.OffsetFetch:          {groupDenied},
	kmsg.InitProducerID:       {serverError},
	kmsg.AddPartitionsToTxn:   {topicDenied, expiredProducer},
	kmsg.AddOffsetsToTxn:      {groupDenied},
	kmsg.TxnOffsetCommit:      {groupDenied},
	kmsg.EndTxn:               {transactionDenied, serverError},
	ConsumerGroupHeartbeat:    {groupDenied},
}

// Forgets reports whether the error says that the broker lacks a consumer's position or a producer's sequence.
func (f Failure) Forgets() bool {
	return f.Code == outOfRange || f.Code == outOfSequence || f.Code == unknownProducer
}

// Denies reports whether the error says that a permission is missing.
func (f Failure) Denies() bool {
	return f.Code == topicDenied || f.Code == groupDenied || f.Code == transactionDenied
}

// FatalFailures returns the rejections of a request after which a client may give up. [Failure.Check] rejects them.
func FatalFailures(key kmsg.Key) (all []Failure) {
	for _, code := range fatal[key] {
		all = append(all, Failure{key, code, false})
	}
	return all
}
