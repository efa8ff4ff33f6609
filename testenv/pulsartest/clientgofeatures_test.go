package pulsartest_test

import (
	"context"
	"errors"
	"fmt"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv/feature"
	"github.com/brokerfault/brokerfault/testenv/pulsartest"
)

var clientGoFeatures = feature.API[pulsartest.Cluster]{Producer: produceRecords, Consumer: consumeRecords}

func produceRecords(at pulsartest.Cluster, o feature.Options) (feature.Producer, error) {
	codec, known := map[string]pulsar.CompressionType{"": pulsar.NoCompression, "lz4": pulsar.LZ4, "zlib": pulsar.ZLib,
		"zstd": pulsar.ZSTD}[o.Compression]
	if !known { // only recent releases have a constant for it
		return feature.Producer{}, fmt.Errorf("the adapter has no %s: %w", o.Compression, errors.ErrUnsupported)
	}
	options := pulsar.ProducerOptions{
		Topic: o.Topics[0], CompressionType: codec, BatchingMaxPublishDelay: o.Linger, DisableBatching: o.Unbatched,
	}
	partitions := map[string]int{} // by value
	if o.Partitions != nil {
		options.MessageRouter = func(m *pulsar.ProducerMessage,
			_ pulsar.TopicMetadata) int {
			return partitions[string(m.Payload)]
		}
	}
	if o.Schema {
		options.Schema = pulsar.NewStringSchema(nil)
	}
	c, err := connect(at)
	if err != nil {
		return feature.Producer{}, err
	}
	p, err := c.CreateProducer(options)
	if err != nil {
		return feature.Producer{}, err
	}
	return feature.Producer{Close: p.Close, Concurrent: o.Partitions == nil, Send: func(ctx context.Context, records ...feature.Record) (err error) {
		outcomes := make(chan error, len(records))
		for _, r := range records {
			m := &pulsar.ProducerMessage{
				Payload: r.Value, Key: string(r.Key), OrderingKey: r.OrderingKey, EventTime: r.Time, DeliverAt: r.DeliverAt,
			}
			if o.Partitions != nil {
				partitions[string(r.Value)] = r.Partition
			}
			if o.Schema {
				m.Payload, m.Value = nil, string(r.Value)
			}
			m.Properties = map[string]string{}
			for _, h := range r.Headers {
				m.Properties[h.Key] = string(h.Value)
			}
			if len(records) == 1 {
				_, err = p.Send(ctx, m)
				return err
			}
			p.SendAsync(ctx, m, func(_ pulsar.MessageID, _ *pulsar.ProducerMessage, err error) { outcomes <- err })
		}
		if o.Compression == "" || o.Linger == 0 { // Concurrent callers leave their batches to the timer.
			err = p.Flush() //nolint:staticcheck // Old releases have only this one.
		}
		for range records {
			err = errors.Join(err, <-outcomes)
		}
		return err
	}}, nil
}

func consumeRecords(at pulsartest.Cluster, o feature.Options, handle func(feature.Record)) (feature.Consumer, error) {
	options := pulsar.ConsumerOptions{
		TopicsPattern: o.Pattern, SubscriptionName: o.Group, SubscriptionInitialPosition: pulsar.SubscriptionPositionEarliest,
	}
	for _, p := range o.Partitions {
		options.Topics = append(options.Topics, fmt.Sprintf("%s-partition-%d", o.Topics[0], p))
	}
	if o.Pattern == "" && o.Partitions == nil {
		options.Topic = o.Topics[0]
	}
	if o.Schema {
		options.Schema = pulsar.NewStringSchema(nil)
	}
	c, err := connect(at)
	if err != nil {
		return feature.Consumer{}, err
	}
	consumer, err := c.Subscribe(options)
	return feature.Consumer{Run: func(ctx context.Context) error {
		defer consumer.Close()
		for {
			m, err := consumer.Receive(ctx)
			if err != nil {
				return err
			}
			r := feature.Record{Value: m.Payload(), Key: []byte(m.Key()), OrderingKey: m.OrderingKey(), Time: m.EventTime()}
			for key, value := range m.Properties() {
				r.Headers = append(r.Headers, feature.Header{Key: key, Value: []byte(value)})
			}
			if o.Schema {
				var text *string
				if err := m.GetSchemaValue(&text); err != nil {
					return err
				}
				r.Value = []byte(*text)
			}
			handle(r)
			if err := consumer.Ack(m); err != nil {
				return err
			}
		}
	}}, err
}
