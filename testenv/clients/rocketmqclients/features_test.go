package rocketmqclients

import (
	"context"
	"slices"
	"strings"

	rocketmq "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/brokerfault/brokerfault/testenv/feature"
	"github.com/brokerfault/brokerfault/testenv/rocketmqtest"
)

var clientGoFeatures = feature.API[rocketmqtest.Cluster]{Producer: produceRecords, Consumer: consumeRecords}

// groupProperty is the sharding key property of the broker and the other clients. This client's WithShardingKey sets a
// different property.
const groupProperty = "__SHARDINGKEY"

func produceRecords(at rocketmqtest.Cluster, o feature.Options) (feature.Producer, error) {
	saveLog := copyLog(at.Log)
	options := []producer.Option{
		producer.WithNsResolver(resolver(at)), producer.WithGroupName(o.Topics[0]),
		producer.WithInstanceName(at.Instance), producer.WithCredentials(credentials(at)),
	}
	if o.Keyed {
		options = append(options, producer.WithQueueSelector(producer.NewHashQueueSelector()))
	}
	p, err := rocketmq.NewProducer(options...)
	if err != nil {
		return feature.Producer{}, err
	}
	send := func(ctx context.Context, records ...feature.Record) error {
		messages, batchSize := make([]*primitive.Message, len(records)), 1
		for i, r := range records {
			messages[i] = primitive.NewMessage(r.Topic, r.Value).WithTag(r.Tag).WithKeys(strings.Fields(string(r.Key)))
			messages[i].WithShardingKey(r.OrderingKey).WithProperty(groupProperty, r.OrderingKey)
			for _, h := range r.Headers {
				messages[i].WithProperty(h.Key, string(h.Value))
			}
		}
		if o.Linger > 0 {
			batchSize = len(messages)
		}
		for batch := range slices.Chunk(messages, batchSize) {
			if err := clientGoOutcome(p.SendSync(ctx, batch...)); err != nil {
				return err
			}
		}
		return nil
	}
	return feature.Producer{Send: send, Close: func() { _ = p.Shutdown(); saveLog() }}, p.Start()
}

func consumeRecords(at rocketmqtest.Cluster, o feature.Options, handle func(feature.Record)) (feature.Consumer, error) {
	saveLog := copyLog(at.Log)
	c, err := rocketmq.NewPushConsumer(consumer.WithNsResolver(resolver(at)), consumer.WithGroupName(o.Group),
		consumer.WithInstance(at.Instance), consumer.WithCredentials(credentials(at)),
		consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	if err != nil {
		return feature.Consumer{}, err
	}
	var selector consumer.MessageSelector
	if o.Tag != "" {
		selector = consumer.MessageSelector{Type: consumer.TAG, Expression: o.Tag}
	}
	err = c.Subscribe(o.Topics[0], selector, func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, m := range messages {
			r := feature.Record{
				Value: m.Body, Key: []byte(strings.TrimSpace(m.GetKeys())), Tag: m.GetTags(),
				OrderingKey: m.GetProperty(groupProperty),
			}
			for name, value := range m.GetProperties() {
				r.Headers = append(r.Headers, feature.Header{Key: name, Value: []byte(value)})
			}
			handle(r)
		}
		return consumer.ConsumeSuccess, nil
	})
	return feature.Consumer{Run: func(ctx context.Context) error {
		defer saveLog()
		if err := c.Start(); err != nil {
			return err
		}
		<-ctx.Done()
		return c.Shutdown()
	}}, err
}
