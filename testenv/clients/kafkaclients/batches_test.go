package kafkaclients

import (
	"context"
	"sync"
	"time"
)

// inBatches returns a function that collects values for one millisecond and passes them to one call of send, with the
// first value's context. send must return one error or nil for each value.
func inBatches(send func(ctx context.Context, values ...string) []error) func(context.Context, string) error {
	type batch struct {
		values   []string
		sent     sync.Once
		outcomes []error
	}
	var mu sync.Mutex
	open := &batch{}
	return func(ctx context.Context, value string) error {
		mu.Lock()
		b, i := open, len(open.values)
		b.values = append(b.values, value)
		mu.Unlock()
		b.sent.Do(func() {
			pause(ctx, time.Millisecond)
			mu.Lock()
			open = &batch{}
			mu.Unlock()
			b.outcomes = send(ctx, b.values...)
		})
		return b.outcomes[i]
	}
}
