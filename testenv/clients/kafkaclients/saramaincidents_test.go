package kafkaclients

import (
	"context"
	"time"

	"github.com/IBM/sarama"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

// This file has the setup that sarama's incident cases share. They get their configuration from the adapter.

// clusterOf returns a kafkatest.Cluster for the cases that run outside the suite.
func clusterOf(env *testenv.Env, kafka *testenv.Kafka) kafkatest.Cluster {
	return kafkatest.Cluster{Addresses: kafka.Addresses(), Version: kafka.Version(), Before: kafka.Before, Log: env.Log("client")}
}

// freshProducerSends returns a probe that creates a producer and sends the values in one call.
func freshProducerSends(set saramaSettings, at kafkatest.Cluster, topic string, values ...string) testenv.Probe {
	return func(ctx context.Context) error {
		send, end, err := set.produce(at)
		if err != nil {
			return err
		}
		defer end()
		return send(ctx, topic, values...)
	}
}

// startMember starts a member of a group, which consumes a topic from its oldest record until the test ends.
func startMember(env *testenv.Env, at kafkatest.Cluster, group, topic string, handler sarama.ConsumerGroupHandler) error {
	config := saramaConfig(at)
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	member, err := sarama.NewConsumerGroup(at.Addresses, group, config)
	if err != nil {
		return err
	}
	env.CloseAtEnd("the member of "+group, func() { _ = member.Close() })
	env.Go(func(ctx context.Context) {
		for ctx.Err() == nil {
			_ = member.Consume(ctx, []string{topic}, handler) // It returns after each rebalance or error.
			pause(ctx, 200*time.Millisecond)
		}
	})
	return nil
}
