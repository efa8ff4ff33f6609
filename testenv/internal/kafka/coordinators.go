package kafka

import (
	"context"
	"strconv"
	"unicode/utf16"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The internal topics. The leader of a partition coordinates the groups or the transactions that it stores.
const (
	OffsetsTopic      = "__consumer_offsets"
	TransactionsTopic = "__transaction_state"
)

// CoordinatorPartition returns the partition of an internal topic that stores a group or a transactional ID. Brokers
// take the absolute value of Java's String.hashCode, and zero for the one value that has none.
func CoordinatorPartition(key string, partitions int) int {
	var hash int32
	for _, unit := range utf16.Encode([]rune(key)) {
		hash = 31*hash + int32(unit)
	}
	return int(max(hash, -hash, 0)) % partitions
}

// Serves returns the error with which a broker rejects the clients of a partition, or nil if it serves them. For an
// internal topic, those are the clients of its coordinator, which loads and unloads a partition some time after
// the leader has changed. partitions is the number of the topic's partitions.
func (p Partition) Serves(ctx context.Context, address, version string, partitions int) error {
	key := "brokerfault"
	for n := 0; CoordinatorPartition(key, partitions) != int(p.Index); n++ {
		key = "brokerfault-" + strconv.Itoa(n)
	}
	switch p.Topic {
	case OffsetsTopic:
		response, err := RoundTrip(ctx, address, &kmsg.OffsetFetchRequest{Version: 2, Group: key})
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(response.(*kmsg.OffsetFetchResponse).ErrorCode)
	case TransactionsTopic:
		response, err := RoundTrip(ctx, address, &kmsg.EndTxnRequest{TransactionalID: key})
		if err != nil {
			return err
		}
		if code := response.(*kmsg.EndTxnResponse).ErrorCode; code != kerr.InvalidProducerIDMapping.Code { // Nobody has this ID.
			return kerr.ErrorForCode(code)
		}
		return nil
	}
	_, err := p.End(ctx, address, version)
	return err
}
