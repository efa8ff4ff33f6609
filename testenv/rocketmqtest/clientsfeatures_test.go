package rocketmqtest_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	rmq "github.com/apache/rocketmq-clients/golang/v5"

	"github.com/brokerfault/brokerfault/testenv/feature"
	"github.com/brokerfault/brokerfault/testenv/rocketmqtest"
)

var officialFeatures = feature.API[rocketmqtest.Cluster]{Producer: produceRecords, Consumer: consumeRecords}

func produceRecords(at rocketmqtest.Cluster, o feature.Options) (feature.Producer, error) {
	if o.Linger > 0 {
		return feature.Producer{}, fmt.Errorf("the producer makes no batches: %w", errors.ErrUnsupported)
	}
	p, stop, err := producer(at, o.Topics[0])
	return feature.Producer{Close: stop, Send: func(ctx context.Context, records ...feature.Record) error {
		for _, r := range records {
			m := &rmq.Message{Topic: r.Topic, Body: r.Value}
			m.SetKeys(strings.Fields(string(r.Key))...)
			if r.Tag != "" {
				m.SetTag(r.Tag)
			}
			if r.OrderingKey != "" {
				m.SetMessageGroup(r.OrderingKey)
			}
			for _, h := range r.Headers {
				m.AddProperty(h.Key, string(h.Value))
			}
			if _, err := p.Send(ctx, m); err != nil {
				return err
			}
		}
		return nil
	}}, err
}

func consumeRecords(at rocketmqtest.Cluster, o feature.Options, handle func(feature.Record)) (feature.Consumer, error) {
	filter := rmq.SUB_ALL
	if o.Tag != "" {
		filter = rmq.NewFilterExpression(o.Tag)
	}
	text := func(s *string) string { return *cmp.Or(s, new(string)) }
	c, err := rmq.NewPushConsumer(config(at, o.Group),
		rmq.WithPushSubscriptionExpressions(map[string]*rmq.FilterExpression{o.Topics[0]: filter}),
		rmq.WithPushMessageListener(&rmq.FuncMessageListener{Consume: func(m *rmq.MessageView) rmq.ConsumerResult {
			r := feature.Record{
				Value: m.GetBody(), Key: []byte(strings.Join(m.GetKeys(), " ")), Tag: text(m.GetTag()),
				OrderingKey: text(m.GetMessageGroup()),
			}
			for name, value := range m.GetProperties() {
				r.Headers = append(r.Headers, feature.Header{Key: name, Value: []byte(value)})
			}
			handle(r)
			return rmq.SUCCESS
		}}))
	return feature.Consumer{Run: func(ctx context.Context) error {
		if err := c.Start(); err != nil {
			return err
		}
		<-ctx.Done()
		return c.GracefulStop()
	}}, err
}
