package kafkatest_test

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv/feature"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

var franzFeatures = feature.API[kafkatest.Cluster]{Producer: produceRecords, Consumer: consumeRecords, Admin: franzAdmin}

var franzCodecs = map[string]kgo.CompressionCodec{
	"gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(),
	"zstd": kgo.ZstdCompression(),
}

func produceRecords(at kafkatest.Cluster, o feature.Options) (feature.Producer, error) {
	var all []kgo.Opt
	switch {
	case o.Compression != "":
		all = append(all, kgo.ProducerBatchCompression(franzCodecs[o.Compression]))
	case o.Linger > 0:
		all = append(all, kgo.ProducerLinger(o.Linger))
	case o.Unbatched:
		all = append(all, kgo.ProducerLinger(0), kgo.MaxBufferedRecords(1))
	case o.Partitions != nil:
		all = append(all, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	case o.CreatesTopics:
		all = append(all, kgo.AllowAutoTopicCreation())
	}
	c, err := kgo.NewClient(options(at, all...)...)
	if err != nil {
		return feature.Producer{}, err
	}
	return feature.Producer{Close: c.Close, Concurrent: true, Send: func(ctx context.Context, records ...feature.Record) error {
		converted := make([]*kgo.Record, len(records))
		for i, r := range records {
			converted[i] = &kgo.Record{
				Topic: r.Topic, Partition: int32(r.Partition), Key: r.Key, Value: r.Value, Timestamp: r.Time,
			}
			for _, h := range r.Headers {
				converted[i].Headers = append(converted[i].Headers, kgo.RecordHeader(h))
			}
		}
		return c.ProduceSync(ctx, converted...).FirstErr()
	}}, nil
}

func franzSubscription(o feature.Options) []kgo.Opt {
	member := []kgo.Opt{kgo.ConsumerGroup(o.Group), kgo.ConsumeTopics(o.Topics...)}
	switch {
	case o.Partitions != nil:
		offsets := map[int32]kgo.Offset{}
		for _, p := range o.Partitions {
			offsets[int32(p)] = kgo.NewOffset().AtStart()
		}
		return []kgo.Opt{kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{o.Topics[0]: offsets})}
	case o.Pattern != "":
		return append(member, kgo.ConsumeTopics(o.Pattern), kgo.ConsumeRegex())
	case o.Assigned != nil:
		numbers := func(byTopic map[string][]int32) (all []int) {
			for _, p := range byTopic[o.Topics[0]] {
				all = append(all, int(p))
			}
			return all
		}
		return append(member, kgo.DisableAutoCommit(),
			kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client,
				added map[string][]int32) {
				o.Assigned(numbers(added))
			}),
			kgo.OnPartitionsRevoked(func(ctx context.Context, c *kgo.Client, revoked map[string][]int32) {
				_ = c.CommitUncommittedOffsets(ctx) // the claim checks the committed offsets itself
				o.Revoked(numbers(revoked))
			}))
	}
	return member
}

func consumeRecords(at kafkatest.Cluster, o feature.Options, handle func(feature.Record)) (feature.Consumer, error) {
	c, err := kgo.NewClient(options(at, franzSubscription(o)...)...)
	if err != nil {
		return feature.Consumer{}, err
	}
	run := func(ctx context.Context) error {
		defer c.Close()
		for ctx.Err() == nil {
			for _, r := range c.PollFetches(ctx).Records() {
				got := feature.Record{
					Topic: r.Topic, Partition: int(r.Partition), Offset: r.Offset, Key: r.Key, Value: r.Value,
					Time: r.Timestamp,
				}
				for _, h := range r.Headers {
					got.Headers = append(got.Headers, feature.Header(h))
				}
				handle(got)
			}
		}
		return nil
	}
	return feature.Consumer{Run: run, Pause: func(topic string, paused bool) error {
		if paused {
			c.PauseFetchTopics(topic)
		} else {
			c.ResumeFetchTopics(topic)
		}
		return nil
	}}, nil
}
