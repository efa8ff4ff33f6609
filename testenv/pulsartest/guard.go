package pulsartest

import (
	"context"

	"github.com/brokerfault/brokerfault/testenv/internal/traffic"
)

// guarded returns the client with functions whose panics are errors, and whose producers are made within a
// minute.
func (c Client) guarded() Client {
	if produce := c.Produce; produce != nil {
		c.Produce = func(at Cluster, topic string) (Send, func(), error) {
			return traffic.Produce(func() (Send, func(), error) { return produce(at, topic) })
		}
	}
	if consume := c.Consume; consume != nil {
		c.Consume = func(ctx context.Context, at Cluster, topic, subscription string, handle func(string)) error {
			return traffic.Call("Consume", func() error { return consume(ctx, at, topic, subscription, handle) })
		}
	}
	if consume := c.TryConsume; consume != nil {
		c.TryConsume = func(ctx context.Context, at Cluster, topic, subscription string, handle func(string) error) error {
			return traffic.Call("TryConsume", func() error { return consume(ctx, at, topic, subscription, handle) })
		}
	}
	if read := c.Read; read != nil {
		c.Read = func(ctx context.Context, at Cluster, topic string, handle func(string)) error {
			return traffic.Call("Read", func() error { return read(ctx, at, topic, handle) })
		}
	}
	return c
}

// form is how the client stores values.
func (c Client) form() traffic.Form { return traffic.Form{Encode: c.Encode, Decode: c.Decode} }

// reorders reports whether the consumer may change the order within a partition.
func (c Client) reorders() bool { return c.AnyOrder || c.Key != nil }
