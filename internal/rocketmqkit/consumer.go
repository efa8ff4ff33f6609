package rocketmqkit

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"

	"github.com/brokerfault/brokerfault/testenv"
)

// Subscription returns a consumer's subscription to all messages of the topic.
func (topic *Topic) Subscription() map[string]*rmq.FilterExpression {
	return map[string]*rmq.FilterExpression{topic.Name: rmq.SUB_ALL}
}

// Consume receives, handles and acknowledges messages in the background until the test ends, like the main loop of a
// service. Each receive returns at most batch messages, and makes them invisible for the given time.
func Consume(env *testenv.Env, consumer rmq.SimpleConsumer, batch int32, invisible time.Duration, handle func(*rmq.MessageView)) {
	env.Go(func(ctx context.Context) {
		// The pace prevents a busy loop if every call fails immediately.
		for pace := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-pace {
			messages, _ := consumer.Receive(ctx, batch, invisible) // An empty poll is an error too.
			for _, m := range messages {
				handle(m)
				_ = consumer.Ack(ctx, m) // After an error, the message is delivered again.
			}
		}
	})
}

// Consumer remembers what a simple consumer or a push consumer has read. The zero value has read nothing. It is safe for
// concurrent use.
type Consumer struct {
	mu     sync.Mutex
	values []string
}

// Record remembers a delivery. Its value is the message's body, without the spaces that may pad it to a size.
func (c *Consumer) Record(m *rmq.MessageView) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.values = append(c.values, strings.TrimSpace(string(m.GetBody())))
}

// Values returns the values of all deliveries so far, in order.
func (c *Consumer) Values() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.values)
}

// HasRead returns the probe "each of these values was delivered", in any order and at least once.
func (c *Consumer) HasRead(values ...string) testenv.Probe {
	return func(context.Context) error {
		read := c.Values()
		for _, value := range values {
			if !slices.Contains(read, value) {
				return fmt.Errorf("the consumer has not received the message %q; it has received %q", value, read)
			}
		}
		return nil
	}
}
