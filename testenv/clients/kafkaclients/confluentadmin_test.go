//go:build cgo

package kafkaclients

import (
	"context"

	"github.com/confluentinc/confluent-kafka-go/v2/kafka"

	"github.com/brokerfault/brokerfault/testenv/feature"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

// confluentAdmin returns the admin calls that exist in all supported releases. They are methods of a consumer, which
// joins no group until it subscribes.
func confluentAdmin(at kafkatest.Cluster, topics, groups []string) (feature.Admin, error) {
	c, err := kafka.NewConsumer(confluentSettings{}.config(at, kafka.ConfigMap{"group.id": groups[0]}))
	if err != nil {
		return feature.Admin{}, err
	}
	go confluentLog(at, c.Logs())
	const timeoutMillis = 2000
	var partitions []kafka.TopicPartition
	for _, topic := range topics {
		for p := range int32(3) {
			partitions = append(partitions, kafka.TopicPartition{Topic: &topic, Partition: p})
		}
	}
	return feature.Admin{Close: func() { _ = c.Close() }, Calls: map[string]func(context.Context) (int64, error){
		"metadata": func(context.Context) (int64, error) {
			return sumOf(topics, func(topic string) (int64, error) {
				metadata, err := c.GetMetadata(&topic, false, timeoutMillis)
				if err != nil {
					return 0, err
				}
				return int64(len(metadata.Topics[topic].Partitions)), nil
			})
		},
		"list-offsets": func(context.Context) (int64, error) {
			return sumOf(partitions, func(p kafka.TopicPartition) (int64, error) {
				_, high, err := c.QueryWatermarkOffsets(*p.Topic, p.Partition, timeoutMillis)
				return high, err
			})
		},
		"fetch-offsets": func(context.Context) (int64, error) {
			committed, err := c.Committed(partitions, timeoutMillis)
			if err != nil {
				return 0, err
			}
			return sumOf(committed, func(p kafka.TopicPartition) (int64, error) { return int64(p.Offset), p.Error })
		},
	}}, nil
}
