package kafkatest

import (
	"github.com/brokerfault/brokerfault/testenv/internal/engine/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// aliases maps check IDs to the wait texts of earlier releases, which users' KnownBad entries may still use.
var aliases = func() conformance.Aliases {
	streams := []string{"orders", "invoices", "recreated orders"}
	partitions := []string{"partition 0", "partition 1"}
	isStored := append(
		each("what was acknowledged of ", streams, " is stored "+"once and in order"),
		each("what was acknowledged of ", streams, " is stored "+"in order")...)
	readsAll := append(each("each record of ", partitions, " was read"), "the same member reads all that was acknowledged, in order")
	isAtomic := []string{"each transaction is visible as a whole or not at all"}
	return conformance.Aliases{
		"producer/starts": each("records to ", streams, " are acknowledged before the fault"),
		"topic/as-sent":   {"they are stored as they were sent"},
		"consumer/starts": {"a member of a group reads before the fault"},
		"reference/works": append(each("what is stored in ", streams, " is read back"), "all replicas are in sync before the next fault"),
		"producer/resumes": append(each("records to ", streams, " are acknowledged"),
			"records are acknowledged", "records are acknowledged again", "records are acknowledged at the next leader",
			"records are acknowledged over the fast network", "records are acknowledged when that broker can be reached again",
			"records are acknowledged when the broker is back", "records are acknowledged when the follower goes on",
			"records are acknowledged when the followers go on", "records are acknowledged when the killed broker is back",
			"records are acknowledged without that broker", "the same producer sends again", "the same producer sends on",
			"the same producer sends to the new topic", "transactions are committed when all brokers are back",
			"transactions are committed without the "+"coordinator", "transactions are committed without the "+"leader"),
		"producer/returns":       append(each("the last call for ", streams, " returns"), "the last calls for the old topic return"),
		"producer/withholds-ack": {"no record is acknowledged", "no record is acknowledged while all brokers are down"},
		"producer/uninterrupted": {"no record has failed", "none of them failed or paused", "records never waited for long"},
		"consumer/resumes": append(each("the same member reads ", partitions, ""),
			"the same member reads on", "the same member reads the new topic", "the consumer keeps up"),
		"consumer/commits": {"its group commits", "its group commits through the broker that takes over",
			"its group commits before the fault"},
		"consumer/commits-all":     {"its group commits all of it"},
		"consumer/first-records":   {"it has read the first records of the new topic"},
		"consumer/no-replay":       {"no record was read again that was committed"},
		"consumer/no-early-commit": append([]string{"neither this record nor a later one is committed"}, readsAll...),

		"consumer/complete": readsAll, "consumer/order": readsAll, "consumer/no-phantoms": readsAll,
		"topic/no-loss": isStored, "topic/no-duplicates": isStored, "topic/order": isStored, "topic/no-phantoms": isStored,
		"topic/atomic": isAtomic, "topic/no-aborted": isAtomic,
	}
}()

func each(prefix string, names []string, suffix string) []string {
	return seq.Map(names, func(name string) string { return prefix + name + suffix })
}
