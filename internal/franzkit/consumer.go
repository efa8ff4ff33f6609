package franzkit

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// Consumer remembers the values that a client has read. Its zero value is for a case that calls [Consumer.Poll] itself.
type Consumer struct {
	mu      sync.Mutex
	values  []string
	lastErr error
}

// Consume returns a consumer that polls a client until the client is closed or the test ends.
func Consume(env *testenv.Env, client *kgo.Client) *Consumer {
	c := new(Consumer)
	env.Go(func(ctx context.Context) {
		for ctx.Err() == nil {
			fetches := client.PollFetches(ctx)
			if fetches.IsClientClosed() {
				return
			}
			c.remember(fetches)
		}
	})
	return c
}

// Poll polls the client once, and remembers the result.
func (c *Consumer) Poll(ctx context.Context, client *kgo.Client) { c.remember(client.PollFetches(ctx)) }

func (c *Consumer) remember(fetches kgo.Fetches) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fetches.EachError(func(_ string, _ int32, err error) { c.lastErr = err })
	fetches.EachRecord(func(r *kgo.Record) { c.values = append(c.values, string(r.Value)) })
}

// Values returns the values that were read so far, in order.
func (c *Consumer) Values() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.values)
}

// LastError returns the latest error of any poll, or nil.
func (c *Consumer) LastError() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lastErr
}

// HasRead returns the probe "each of these values was read", in any order and among any others.
func (c *Consumer) HasRead(values ...string) testenv.Probe {
	return func(context.Context) error {
		read := c.Values()
		for _, value := range values {
			if !slices.Contains(read, value) {
				return fmt.Errorf("%q was not read", value)
			}
		}
		return nil
	}
}
