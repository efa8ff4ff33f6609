package pulsarkit

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
)

// Consumer receives messages in the background, and remembers their payloads.
type Consumer struct {
	mu   sync.Mutex
	read map[string]bool
	// changed is closed and replaced whenever a message arrives.
	changed chan struct{}
}

// Consume receives from the consumer until it is closed or the test ends. ack is its Ack or AckCumulative.
func Consume(env *testenv.Env, consumer pulsar.Consumer, ack func(pulsar.Message) error) *Consumer {
	c := &Consumer{read: map[string]bool{}, changed: make(chan struct{})}
	env.Go(func(ctx context.Context) {
		for {
			m, err := consumer.Receive(ctx)
			if err != nil {
				return
			}
			_ = ack(m) // The broker delivers the message again if this fails.
			c.remember(string(m.Payload()))
		}
	})
	return c
}

// HasRead returns the probe "a message with each of these payloads has arrived". It waits until its context ends.
func (c *Consumer) HasRead(payloads ...string) testenv.Probe {
	return func(ctx context.Context) error {
		began := time.Now()
		for _, payload := range payloads {
			for found, changed := c.find(payload); !found; found, changed = c.find(payload) {
				select {
				case <-changed:
				case <-ctx.Done():
					return fmt.Errorf("%.20s was sent, and not received within %v", payload, time.Since(began).Round(time.Second))
				}
			}
		}
		return nil
	}
}

func (c *Consumer) remember(payload string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.read[payload] = true
	close(c.changed)
	c.changed = make(chan struct{})
}

// find reports whether the payload has arrived, and returns a channel that the next message closes.
func (c *Consumer) find(payload string) (found bool, changed <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.read[payload], c.changed
}
