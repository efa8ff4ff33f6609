package kafkatxn

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// reader is a consumer that reads a topic from its beginning until the end of the test.
type reader struct {
	name string
	mu   sync.Mutex
	// values are the values read so far, in order; last is the latest error.
	values []string
	last   error
}

// reader starts a consumer with an isolation level.
func (f *fixture) reader(name string, level kgo.IsolationLevel, topics ...string) *reader {
	return f.reads(name, f.client(name, kgo.ConsumeTopics(topics...), kgo.FetchIsolationLevel(level),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart())))
}

// reads returns a reader that polls a client.
func (f *fixture) reads(name string, c *kgo.Client) *reader {
	r := &reader{name: name}
	f.env.Go(func(ctx context.Context) {
		for ctx.Err() == nil {
			fetches := c.PollFetches(ctx)
			if fetches.IsClientClosed() {
				return
			}
			r.take(fetches)
		}
	})
	return r
}

func (r *reader) take(f kgo.Fetches) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f.EachError(func(_ string, _ int32, err error) { r.last = err })
	f.EachRecord(func(record *kgo.Record) { r.values = append(r.values, string(record.Value)) })
}

// hasRead succeeds once the reader has read exactly these values, in this order. Other values, or
// another order, are permanent errors.
func (r *reader) hasRead(want ...string) testenv.Probe {
	return func(context.Context) error {
		r.mu.Lock()
		defer r.mu.Unlock()
		values := slices.DeleteFunc(slices.Clone(r.values), func(v string) bool { return v == witnessValue })
		if slices.Equal(values, want) {
			return nil
		}
		err := fmt.Errorf("%s has read %q, not %q", r.name, r.values, want)
		if r.last != nil {
			err = fmt.Errorf("%w; its last error: %w", err, r.last)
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
	return testenv.NoRetry(r.hasRead(want...))
}

// freshReads returns the witness for a reader that gets no records: a new consumer.
func (f *fixture) freshReads(want ...string) testenv.Probe {
	return func(ctx context.Context) error {
		return f.witnessReads(ctx, want, kgo.ConsumeTopics(f.orders), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	}
}

// witnessReads starts a new consumer, and closes it once it has read these values.
func (f *fixture) witnessReads(ctx context.Context, want []string, as ...kgo.Opt) error {
	c, err := kgo.NewClient(f.options("witness", as...)...)
	if err != nil {
		return err
	}
	// Closing a group member may wait for the broker that hangs.
	defer func() { go c.CloseAllowingRebalance() }()
	fresh := &reader{name: "a fresh reader"}
	for ctx.Err() == nil {
		fresh.take(c.PollFetches(ctx))
		if err := fresh.hasRead(want...)(ctx); err == nil {
			return nil
		}
	}
	return fresh.hasRead(want...)(ctx)
}
