package main

import (
	"context"
	"sync"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
)

var pulsarClient = sync.OnceValue(func() pulsar.Client {
	options := pulsar.ClientOptions{URL: *brokers, KeepAliveInterval: 5 * time.Second, TLSTrustCertsFilePath: *ca}
	if *secret != "" {
		options.Authentication = pulsar.NewAuthenticationToken(*secret)
	}
	client, err := pulsar.NewClient(options)
	check(err)
	return client
})

func pulsarSource() source {
	options := pulsar.ConsumerOptions{Topic: *in, SubscriptionName: *group, Type: pulsar.Shared}
	if *schema {
		options.Schema = pulsar.NewStringSchema(nil)
	}
	consumer, err := pulsarClient().Subscribe(options)
	check(err)
	return func(ctx context.Context) (messages []string, commit func()) {
		m, err := consumer.Receive(ctx)
		if err != nil {
			return nil, nil
		}
		return []string{string(m.Payload())}, func() { _ = consumer.Ack(m) }
	}
}

func pulsarSink() sink {
	producer, err := pulsarClient().CreateProducer(pulsar.ProducerOptions{Topic: *out, SendTimeout: 5 * time.Second})
	check(err)
	return func(messages []string) error {
		_, err := producer.Send(context.Background(), &pulsar.ProducerMessage{Payload: []byte(messages[0])})
		return err
	}
}
