package kafkaclients

import (
	"context"
	"errors"

	"github.com/segmentio/kafka-go"

	"github.com/brokerfault/brokerfault/testenv/feature"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

// kafkaGoAdmin returns the admin calls that exist in all supported releases.
func kafkaGoAdmin(at kafkatest.Cluster, topics, groups []string) (feature.Admin, error) {
	mechanism, err := kafkaGoMechanism(at)
	if err != nil {
		return feature.Admin{}, err
	}
	transport := &kafka.Transport{TLS: at.TLS, SASL: mechanism}
	c := &kafka.Client{Addr: kafka.TCP(at.Addresses...), Transport: transport}
	return feature.Admin{Close: transport.CloseIdleConnections, Calls: map[string]func(context.Context) (int64, error){
		"metadata": func(ctx context.Context) (int64, error) {
			response, err := c.Metadata(ctx, &kafka.MetadataRequest{Topics: topics})
			if err != nil {
				return 0, err
			}
			return sumOf(response.Topics, func(t kafka.Topic) (int64, error) { return int64(len(t.Partitions)), t.Error })
		},
		"list-offsets": func(ctx context.Context) (int64, error) {
			request := &kafka.ListOffsetsRequest{Topics: map[string][]kafka.OffsetRequest{}}
			for _, topic := range topics {
				request.Topics[topic] = []kafka.OffsetRequest{kafka.LastOffsetOf(0), kafka.LastOffsetOf(1), kafka.LastOffsetOf(2)}
			}
			response, err := c.ListOffsets(ctx, request)
			if err != nil {
				return 0, err
			}
			return sumOf(topics, func(topic string) (int64, error) {
				return sumOf(response.Topics[topic], func(p kafka.PartitionOffsets) (int64, error) { return p.LastOffset, p.Error })
			})
		},
		"fetch-offsets": func(ctx context.Context) (int64, error) {
			return sumOf(groups, func(group string) (int64, error) {
				request := &kafka.OffsetFetchRequest{GroupID: group, Topics: map[string][]int{}}
				for _, topic := range topics {
					request.Topics[topic] = []int{0, 1, 2}
				}
				response, err := c.OffsetFetch(ctx, request)
				if err != nil {
					return 0, err
				}
				sum, err := sumOf(topics, func(topic string) (int64, error) {
					return sumOf(response.Topics[topic], func(p kafka.OffsetFetchPartition) (int64, error) { return p.CommittedOffset, p.Error })
				})
				return sum, errors.Join(err, response.Error)
			})
		},
	}}, nil
}
