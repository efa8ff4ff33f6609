package kafkatxn

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/franzkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// reader is a consumer whose probes also check the order of its records, and that it has read no others.
type reader struct {
	name     string
	consumer *franzkit.Consumer
	// wasBlocked says that the latest call of an onlyRead probe has succeeded.
	wasBlocked atomic.Bool
}

// reader starts a consumer that reads the topic from its beginning, with an isolation level.
func (f *fixture) reader(name string, level kgo.IsolationLevel) *reader {
	consumer := f.orders.NewConsumer(name, kgo.FetchIsolationLevel(level), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	return &reader{name: name, consumer: consumer}
}

// reads returns a reader that polls a client.
func (f *fixture) reads(name string, c *kgo.Client) *reader {
	return &reader{name: name, consumer: franzkit.Consume(f.env, c)}
}

// hasRead succeeds once the reader has read exactly these values, in this order. Other values, or
// another order, are permanent errors.
func (r *reader) hasRead(want ...string) testenv.Probe {
	return func(context.Context) error {
		read := r.consumer.Values()
		values := slices.DeleteFunc(slices.Clone(read), func(v string) bool { return v == witnessValue })
		if slices.Equal(values, want) {
			return nil
		}
		err := fmt.Errorf("%s has read %q, not %q", r.name, read, want)
		if last := r.consumer.LastError(); last != nil {
			err = fmt.Errorf("%w; its last error: %w", err, last)
		}
		if symptom := deviation(values, want); symptom != "" {
			return testenv.Permanent(testenv.WithSymptom(symptom, err))
		}
		return err
	}
}

// deviation classifies the first unexpected value. It is empty if got is a prefix of want.
func deviation(got, want []string) testenv.Symptom {
	for i, value := range got {
		switch {
		case i < len(want) && value == want[i]:
		case slices.Contains(got[:i], value):
			return testenv.Duplicates
		case !slices.Contains(want, value):
			return testenv.Phantom
		case slices.Contains(got, want[i]):
			return testenv.Order
		default:
			return testenv.Loss
		}
	}
	return ""
}

// onlyRead succeeds as long as the reader has read these values and nothing else.
func (r *reader) onlyRead(want ...string) testenv.Probe {
	return testenv.NoRetry(func(ctx context.Context) error {
		err := r.hasRead(want...)(ctx)
		r.wasBlocked.Store(err == nil)
		return err
	})
}

// hasBeenBlocked succeeds if onlyRead has seen the reader wait behind an open transaction. The links cannot see that
// effect, because the reader's fetches succeed.
func (r *reader) hasBeenBlocked(context.Context) error {
	if !r.wasBlocked.Load() {
		return fmt.Errorf("%s was not seen to wait for the transaction", r.name)
	}
	return nil
}

// freshReads returns the witness for a reader that gets no records: a new consumer.
func (f *fixture) freshReads(want ...string) testenv.Probe {
	return func(ctx context.Context) error {
		return f.witnessReads(ctx, want, kgo.ConsumeTopics(f.orders.Name), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	}
}

// witnessReads starts a new consumer, and closes it once it has read these values.
func (f *fixture) witnessReads(ctx context.Context, want []string, as ...kgo.Opt) error {
	c, err := kgo.NewClient(f.orders.Options("witness", as...)...)
	if err != nil {
		return err
	}
	// Closing a group member may wait for the broker that hangs.
	defer func() { go c.CloseAllowingRebalance() }()
	fresh := &reader{name: "a fresh reader", consumer: new(franzkit.Consumer)}
	for ctx.Err() == nil {
		fresh.consumer.Poll(ctx, c)
		if err := fresh.hasRead(want...)(ctx); err == nil {
			return nil
		}
	}
	return fresh.hasRead(want...)(ctx)
}
