package kafkatest

import "github.com/brokerfault/brokerfault/testenv/internal/engine/traffic"

// guarded returns the client with functions whose panics are errors, and whose producers are made within a
// minute. TryConsume stands in for a missing Consume.
func (c Client) guarded() Client {
	c.Consume, c.TryConsume = traffic.Consumers(c.Consume, c.TryConsume)
	if produce := c.Produce; produce != nil {
		c.Produce = func(at Cluster) (Send, func(), error) {
			return traffic.Produce(func() (Send, func(), error) { return produce(at) })
		}
	}
	if transact := c.Transact; transact != nil {
		c.Transact = func(at Cluster, id string) (Transactions, error) {
			return traffic.Make("Transact", func() (Transactions, error) { return transact(at, id) }, func(late Transactions) { late.Close() })
		}
	}
	return c
}

// form is how the client stores values.
func (c Client) form() traffic.Form { return traffic.Form{Encode: c.Encode, Decode: c.Decode} }
