package main

import (
	"context"
	"os"
	"strings"
	"sync"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
)

var redirectLog = sync.OnceFunc(func() {
	check(os.Setenv("rocketmq.client.logRoot", *dir))
	rmq.ResetLogger()
})

func rocketMQConfig() *rmq.Config {
	redirectLog()
	return &rmq.Config{Endpoint: *brokers, ConsumerGroup: *group, Credentials: &credentials.SessionCredentials{AccessKey: *user, AccessSecret: *secret}}
}

func rocketMQSource() source {
	consumer, err := rmq.NewSimpleConsumer(rocketMQConfig(), rmq.WithSimpleAwaitDuration(time.Second),
		rmq.WithSimpleSubscriptionExpressions(map[string]*rmq.FilterExpression{*in: rmq.SUB_ALL}))
	check(err)
	check(consumer.Start())
	return func(ctx context.Context) (messages []string, commit func()) {
		views, err := consumer.Receive(ctx, 32, 10*time.Second)
		if err != nil {
			time.Sleep(200 * time.Millisecond)
		}
		for _, v := range views {
			messages = append(messages, string(v.GetBody()))
		}
		return messages, func() {
			for _, v := range views {
				if consumer.Ack(context.Background(), v) != nil {
					return
				}
			}
		}
	}
}

func rocketMQSink() sink {
	producer, err := rmq.NewProducer(rocketMQConfig(), rmq.WithTopics(*out))
	check(err)
	check(producer.Start())
	return func(messages []string) error {
		_, err := producer.Send(context.Background(), &rmq.Message{Topic: *out, Body: []byte(strings.Join(messages, "\n"))})
		return err
	}
}
