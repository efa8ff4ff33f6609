// Package feature describes the options of a client, and its calls with complete records, to the function Test of
// kafkatest, pulsartest and rocketmqtest. Tests without a fault use each family of options once. The suite's own client
// reads what the client sends, writes what it consumes, and compares every field.
//
//	client.Features.Producer = func(at kafkatest.Cluster, o feature.Options) (feature.Producer, error) {
//		if o.Compression != "" {
//			return feature.Producer{}, errors.ErrUnsupported
//		}
//		bus, err := orders.Open(at.Addresses)
//		return feature.Producer{Send: bus.PublishRecords, Close: bus.Close}, err
//	}
package feature

import (
	"context"
	"time"
)

// API holds the constructors of a client. Either may be nil. For an option that the client lacks, a constructor must
// return [errors.ErrUnsupported], and that part of the claim is then not run. The same applies to the TLS and SASL of
// Kafka's Cluster, which the claims "feature-tls-*" set.
type API[Cluster any] struct {
	Producer func(at Cluster, o Options) (Producer, error)
	// Consumer creates a consumer that begins at the start of its topics, and calls handle with each record, possibly
	// concurrently.
	Consumer func(at Cluster, o Options, handle func(Record)) (Consumer, error)
	// Partitioners names the library's other key-based partitioners, for [Options.Partitioner].
	Partitioners []string
	// Admin creates a Kafka admin client that queries the given topics and groups. Each topic has three partitions, and
	// each group has committed offsets for all of them. It may be nil.
	Admin func(at Cluster, topics, groups []string) (Admin, error)
}

// Admin is a Kafka admin client, created by [API.Admin].
type Admin struct {
	// Calls holds the admin client's queries by name. They run concurrently, and must change nothing. Each returns a
	// number that summarizes its result, such as the total of the end offsets. The numbers are not checked, but a
	// comparison of two versions lists the calls whose numbers differ.
	Calls map[string]func(ctx context.Context) (int64, error)
	// Close is called after all calls have returned. It may be nil.
	Close func()
}

// Options are the settings with which to create a producer or consumer. They differ from the library's defaults in one
// family of settings at a time. A zero field leaves the default untouched.
type Options struct {
	// Topics holds the producer's single topic, or the consumer's topics.
	Topics []string
	// Group is the consumer's group or subscription.
	Group string

	// Compression is the producer's codec: "gzip", "snappy", "lz4" or "zstd" on Kafka, and "zlib" in place of
	// "gzip" on Pulsar.
	Compression string
	// Linger is how long the producer waits for further records of a batch. Unbatched says that it sends each alone.
	// When the suite measures the costs of codecs, it sets a short Linger with Compression; the producer may ignore
	// that Linger.
	Linger    time.Duration
	Unbatched bool
	// Keyed asks for the library's default key-based partitioner. On RocketMQ, the key is [Record.OrderingKey], and the
	// topic is a FIFO topic.
	Keyed bool
	// Partitioner is one of [API.Partitioners], to use instead of the default.
	Partitioner string
	// Partitions, if it is not nil, makes the producer send to [Record.Partition]. The consumer reads only these
	// partitions, on Kafka without a group.
	Partitions []int
	// CreatesTopics allows the Kafka producer to create a missing topic automatically.
	CreatesTopics bool
	// Schema makes Pulsar's producer and consumer use the string schema.
	Schema bool

	// Pattern is a regular expression for the consumer's topics, in place of Topics.
	Pattern string
	// DefaultStart keeps the library's default start offset for the Kafka consumer of a new group.
	DefaultStart bool
	// Tag makes the RocketMQ consumer receive only the messages with this tag.
	Tag string
	// Assigned and Revoked, if set, are to be called from the Kafka consumer's rebalance callbacks. The consumer must
	// then commit its handled records in the callback that calls Revoked, and nowhere else.
	Assigned, Revoked func(partitions []int)
}

// Record is a record or message. A field that the broker lacks is zero.
type Record struct {
	Topic string
	// Partition is the record's partition. A producer uses it only if [Options.Partitions] is set. For a consumed
	// record, Partition and Offset are compared only on Kafka.
	Partition int
	Offset    int64
	// Key and Value are nil for Kafka's null, which differs from empty. RocketMQ's keys are separated by spaces.
	Key, Value []byte
	// Headers are Kafka's headers, or the properties of Pulsar and RocketMQ. A consumed record may have further ones.
	Headers []Header
	// Time is Kafka's timestamp or Pulsar's event time. Zero leaves it to the library.
	Time time.Time
	// OrderingKey is Pulsar's ordering key, or RocketMQ's message group or sharding key.
	OrderingKey string
	// Tag is RocketMQ's message tag.
	Tag string
	// DeliverAt is when Pulsar may deliver the message. It is not compared for a consumed one.
	DeliverAt time.Time
}

// Header is a header or a property.
type Header struct {
	Key   string
	Value []byte
}

// Producer is a producer for one topic.
type Producer struct {
	// Send hands all records to the library before it waits, if the library can do that. It returns nil once they
	// are acknowledged.
	Send  func(ctx context.Context, records ...Record) error
	Close func()
	// Concurrent allows several goroutines to call Send at the same time, when the costs of codecs are measured.
	Concurrent bool
}

// Consumer is the result of [API.Consumer]. It starts when Run is called.
type Consumer struct {
	// Run consumes until ctx ends, and closes the consumer. It is called once.
	Run func(ctx context.Context) error
	// Pause stops or resumes the fetching of a topic while Run is running. It may be nil.
	Pause func(topic string, paused bool) error
}
