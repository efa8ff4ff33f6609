package kafkaclients

import (
	"context"
	"errors"
	"slices"

	"github.com/IBM/sarama"

	"github.com/brokerfault/brokerfault/testenv/feature"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

func saramaAdmin(at kafkatest.Cluster, topics, groups []string) (feature.Admin, error) {
	config := saramaConfig(at)
	saramaSecure(config, at)
	client, err := sarama.NewClient(at.Addresses, config)
	if err != nil {
		return feature.Admin{}, err
	}
	admin, err := sarama.NewClusterAdminFromClient(client)
	if err != nil {
		return feature.Admin{}, errors.Join(err, client.Close())
	}
	return feature.Admin{Close: func() { _ = admin.Close() }, Calls: map[string]func(context.Context) (int64, error){
		"metadata": func(context.Context) (sum int64, err error) {
			described, err := admin.DescribeTopics(topics)
			for _, t := range described {
				sum += int64(len(t.Partitions))
			}
			return sum, err
		},
		"refresh-metadata": func(context.Context) (int64, error) {
			return sumOf(topics, func(topic string) (int64, error) {
				refreshed := client.RefreshMetadata(topic)
				partitions, err := client.WritablePartitions(topic)
				return int64(len(partitions)), errors.Join(refreshed, err)
			})
		},
		"list-offsets": func(context.Context) (int64, error) {
			return sumOf(topics, func(topic string) (int64, error) {
				return sumOf([]int32{0, 1, 2}, func(p int32) (int64, error) { return client.GetOffset(topic, p, sarama.OffsetNewest) })
			})
		},
		"fetch-offsets": func(context.Context) (int64, error) {
			partitions := map[string][]int32{}
			for _, topic := range topics {
				partitions[topic] = []int32{0, 1, 2}
			}
			return sumOf(groups, func(group string) (sum int64, err error) {
				response, err := admin.ListConsumerGroupOffsets(group, partitions)
				if err != nil {
					return 0, err
				}
				for _, blocks := range response.Blocks {
					for _, block := range blocks {
						sum += block.Offset
					}
				}
				return sum, nil
			})
		},
		"describe-groups": func(context.Context) (int64, error) {
			described, err := admin.DescribeConsumerGroups(groups)
			return int64(len(described)), err
		},
		"list-groups": func(context.Context) (int64, error) {
			listed, err := admin.ListConsumerGroups()
			return int64(len(slices.DeleteFunc(slices.Clone(groups), func(g string) bool { _, is := listed[g]; return !is }))), err
		},
		"describe-configs": func(context.Context) (int64, error) {
			return sumOf(topics, func(topic string) (int64, error) {
				entries, err := admin.DescribeConfig(sarama.ConfigResource{Type: sarama.TopicResource, Name: topic, ConfigNames: []string{"retention.ms"}}) //nolint:staticcheck // Old releases have only this one.
				return int64(len(entries)), err
			})
		},
		"describe-cluster": func(context.Context) (int64, error) {
			brokers, _, err := admin.DescribeCluster()
			return int64(len(brokers)), err
		},
	}}, nil
}
