package numbered

import (
	"maps"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// maxPartitions and maxAppend bound the work of the reference client.
const maxPartitions, maxAppend = 100, 100_000

// Spec describes a topic and the guarantees of its clients. The zero value means one partition, generated names, and
// messages that arrive at least once and in order.
type Spec struct {
	// Name is the name of the topic, which must not exist yet. If it is empty, a unique name is generated.
	Name string
	// Group is the consumer group or subscription that reads the topic. If it is empty, a unique name is generated.
	Group string
	// Partitions is the number of partitions, or of queues on each RocketMQ master, up to 100. Zero means one, or on
	// Pulsar a non-partitioned topic.
	Partitions int
	// FIFO creates a FIFO topic and an orderly group on RocketMQ, which otherwise promises no order.
	FIFO bool
	// AnyOrder allows any order, as for a pool of workers.
	AnyOrder bool
	// Ordered requires order even where the broker promises none: in a Kafka share group, in a Shared subscription, in a
	// Key_Shared one if Keys is zero, and on RocketMQ without FIFO. With neither Ordered nor AnyOrder, the check of order
	// does not apply there.
	Ordered bool
	// WatchFor is how much longer [Topic.RequireHandled] watches a consumer that has recovered, for a bug that shows late.
	// The topic is fed meanwhile, and the consumer must handle and commit those messages too. Zero adds nothing to the usual two seconds.
	// A message that was committed after its write had failed gets that much longer to arrive too.
	WatchFor time.Duration
	// Repeats allows any duplicates. Without it, a Kafka producer must store each message once, and a consumer may
	// neither keep repeating messages nor repeat one that it had committed before a fault, unless the fault has undone that commit.
	Repeats bool
	// ExactlyOnce allows no duplicates.
	ExactlyOnce bool
	// OwnOffsets says that the consumer keeps its position elsewhere, such as in its database. The group's commits and
	// acknowledgements are then not checked. A consumer that never joins the group does not need it.
	OwnOffsets bool
	// CommitsAtClose says that the consumer commits only when it closes or loses its partitions. Its commits are then
	// required only after a [testenv.Service.Redeploy].
	CommitsAtClose bool
	// ShortSessions says that the consumer keeps leaving its group and joining it again on purpose, as a job does that connects
	// for each batch. The group then need not settle after a fault.
	ShortSessions bool
	// Finite says that the producer may end during a fault, because it is a batch or because the case stops it. Otherwise a
	// producer that sent steadily until a fault must send after it.
	Finite bool
	// OnlyQueues says that the function given to [Topic.Send] returns once the producer has queued the message. The message
	// must still be stored, but [Topic.RequireStored] waits up to 45 seconds for that.
	// Order is required as of a single queue, so set AnyOrder too if several producers each have their own.
	OnlyQueues bool
	// Encode converts a message's number to its value, and Decode converts it back. If both are nil, the value is the
	// number as text. A number has ten digits, and fits a signed 32-bit integer. Both are called concurrently.
	Encode func(number string) []byte
	Decode func(value []byte) (number string, err error)
	// Keys is the number of keys in each partition, assigned round-robin. Order is then required only within a key. A
	// producer gets the key from [Topic.Key]. On a FIFO topic the key is the message group. Zero means no keys.
	//
	// A compacted Kafka topic needs keys. The checks then do not require a message that compaction has removed.
	Keys int
	// Headers returns the Kafka headers, or the Pulsar or RocketMQ properties, of the message with a number. They are set
	// on each message that the harness writes: for Feed and Append, and to find the end of the topic. A producer under test
	// sets its own. Nil means none. The function is called concurrently.
	//
	// On RocketMQ, the property "TAGS" is the message's tag, and a property with an empty value is left out.
	Headers func(number string) map[string]string
	// Poison reports whether the handler always rejects the message with a number. Such a message must not reach
	// [Topic.Handled], and has to arrive in the dead-letter topic. Nil means that there are none. The function is called
	// concurrently, and may be called from Encode.
	//
	// Encode may return a malformed value for such a message, which Decode need not accept. Those values must differ from
	// each other. The reference client follows each poison message with a healthy one, in the same append.
	Poison func(number string) bool
	// DeadLetters is the name of the dead-letter topic, which must not exist yet. If it is empty, the name is
	// "<Name>-<Group>-DLQ", and on RocketMQ that of the group's own, "%DLQ%<Group>". A dead letter has its message's value, or
	// one for which Decode returns the message's number.
	//
	// Set it without Poison for a service that moves a message there if its store keeps failing. Such a message is not lost if a
	// fault of a [testenv.Link] or of [Topic.RequireNoLoss] has rejected more than one request, or if a request was held.
	DeadLetters string
	// NoDeadLetters says that poison messages belong nowhere. The consumer may drop them, or keep retrying them while it
	// handles the others.
	NoDeadLetters bool
}

// sortedHeaders returns a function that lists the headers of [Spec.Headers] in the order of their names.
func sortedHeaders(headers func(number string) map[string]string) func(number string) [][2]string {
	if headers == nil {
		return nil
	}
	return func(number string) [][2]string {
		all := headers(number)
		return seq.Map(slices.Sorted(maps.Keys(all)), func(name string) [2]string { return [2]string{name, all[name]} })
	}
}
