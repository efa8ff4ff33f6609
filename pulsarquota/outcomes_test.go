package pulsarquota

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

// outcomes records the results of numbered sends.
type outcomes struct {
	mu       sync.Mutex
	next     uint64
	results  map[uint64][]error // by number, every result
	acked    []uint64           // in the order of the results
	failures int
}

func newOutcomes() *outcomes { return &outcomes{results: map[uint64][]error{}} }

// sendAsync sends the next number in a message of the incident's size.
func (o *outcomes) sendAsync(ctx context.Context, p pulsar.Producer) {
	o.mu.Lock()
	n := o.next
	o.next++
	o.results[n] = nil
	o.mu.Unlock()
	payload := make([]byte, messageSize)
	binary.BigEndian.PutUint64(payload, n)
	p.SendAsync(ctx, &pulsar.ProducerMessage{Payload: payload}, func(_ pulsar.MessageID, _ *pulsar.ProducerMessage, err error) {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.results[n] = append(o.results[n], err)
		if err == nil {
			o.acked = append(o.acked, n)
		} else {
			o.failures++
		}
	})
}

func (o *outcomes) failed() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.failures
}

// rejections returns the errors of all sends, except for those that the test has canceled itself: a wait that ends
// cancels its last probe, which may have just begun a send.
func (o *outcomes) rejections() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	var all []error
	for n, results := range o.results {
		for _, err := range results {
			if err != nil && !errors.Is(err, context.Canceled) && !errors.Is(err, context.DeadlineExceeded) {
				all = append(all, fmt.Errorf("send %d: %w", n, err))
			}
		}
	}
	return errors.Join(all...)
}

func (o *outcomes) acknowledged() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.acked)
}

// acknowledgedBetween reports whether a number above low and below high was acknowledged.
func (o *outcomes) acknowledgedBetween(low, high uint64) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.ContainsFunc(o.acked, func(n uint64) bool { return low < n && n < high })
}

func (o *outcomes) sent() uint64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.next
}

// pending returns how many sends have no result yet.
func (o *outcomes) pending() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	n := 0
	for _, all := range o.results {
		if len(all) == 0 {
			n++
		}
	}
	return n
}

// settled is the probe "every send has a result".
func (o *outcomes) settled(context.Context) error {
	if n := o.pending(); n > 0 {
		return fmt.Errorf("%d sends have no result", n)
	}
	return nil
}

// sendsAgain returns the probe "a numbered send succeeds".
func (o *outcomes) sendsAgain(p pulsar.Producer) testenv.Probe {
	return func(ctx context.Context) error {
		before := o.failed()
		o.sendAsync(ctx, p)
		for o.pending() > 0 {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(5 * time.Millisecond):
			}
		}
		if o.failed() > before {
			return errors.New("the send has failed")
		}
		return nil
	}
}

// check returns the probe "each send has exactly one result, and each error is of the given
// kind".
func (o *outcomes) check(kind func(error) bool) testenv.Probe {
	return func(context.Context) error {
		o.mu.Lock()
		defer o.mu.Unlock()
		for n, all := range o.results {
			if len(all) != 1 {
				return fmt.Errorf("send %d has %d results: %v", n, len(all), all)
			}
			if all[0] != nil && !kind(all[0]) {
				return fmt.Errorf("send %d failed with another error: %w", n, all[0])
			}
		}
		return nil
	}
}

// readBack compares the acknowledged sends with the messages in the topic, from its beginning:
// each number must be there once, in the order of sending. Failed sends may be there as well.
func (o *outcomes) readBack(ctx context.Context, client pulsar.Client, topic string) error {
	reader, err := newReader(client, topic)
	if err != nil {
		return err
	}
	defer reader.Close()
	var sent ledger.Ledger
	o.mu.Lock()
	for n := range o.next {
		sent.Sent(topic, int(n))
	}
	for _, n := range o.acked {
		sent.Acknowledged(topic, int(n))
	}
	o.mu.Unlock()
	there := sent.Reader()
	for reader.HasNext() {
		m, err := reader.Next(ctx)
		if err != nil {
			return fmt.Errorf("read back after %d messages: %w", there.Distinct(), err)
		}
		there.Read(topic, int(number(m)))
	}
	return there.Check(ledger.Limits{AnyFailed: true})
}
