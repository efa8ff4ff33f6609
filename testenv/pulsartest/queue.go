package pulsartest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance"
)

// queued is how many messages are appended before each reset.
const queued = 10

// A client's queue is reset at least minResets times, and at most maxResets times.
const minResets, maxResets = 3, 10

// resetWithFullQueue hangs the handler, and resets the connection whenever the queue has filled. It continues until the broker
// accepts a client's first attempt to subscribe again. The broker rejects that if it has not noticed the reset yet, and a
// client that loses its queue may get it back with its second attempt.
func (d *driver) resetWithFullQueue(r *conformance.Run) {
	r.Do(conformance.Idle, conformance.HangHandler)
	for resets := 1; resets <= maxResets; resets++ {
		if !r.Prepare("the reference client appends a backlog", func(ctx context.Context) error { return r.Append(ctx, queued) }) {
			return
		}
		var oldAddress string
		if !r.Await(check.ConsumerPrefetches, conformance.Succeeds(d.isFull(&oldAddress))) {
			return
		}
		before := d.sent("SUBSCRIBE")
		r.Inject(d.broker.ResetConnections())
		reconnected := func(ctx context.Context) error {
			address, _, err := d.consumer(ctx)
			if err == nil && address == oldAddress {
				err = errors.New("the broker still has its old connection")
			}
			return err
		}
		if !r.Await(check.ConsumerReconnects, conformance.Succeeds(reconnected)) {
			return
		}
		attempts := d.sent("SUBSCRIBE") - before
		if resets >= minResets && attempts <= 1 {
			return
		}
	}
}

// consumer returns the address of the only consumer or reader, and how many messages it was sent.
func (d *driver) consumer(ctx context.Context) (address string, sent int64, err error) {
	stats, err := d.broker.TopicStats(ctx, d.topic)
	if err != nil {
		return "", 0, err
	}
	for name, s := range stats.Subscriptions {
		if len(s.Consumers) > 0 && !strings.HasPrefix(name, reference.ReaderPrefix) {
			return s.Consumers[0].Address, s.MsgOutCounter, nil
		}
	}
	return "", 0, errors.New("the topic has no consumer")
}

// isFull returns a probe that succeeds when the broker has sent messages and then paused for a while. It cannot count
// them, because the size of the queue is the client's choice. It stores the consumer's address.
func (d *driver) isFull(address *string) testenv.Probe {
	var sent int64
	var since time.Time
	return func(ctx context.Context) error {
		at, sentNow, err := d.consumer(ctx)
		if err != nil {
			return err
		}
		*address = at
		if sentNow != sent {
			sent = sentNow
			since = time.Now()
		}
		quiet := 500 * time.Millisecond
		if sent < queued { // the queue is small, or the broker is slow
			quiet = 5 * time.Second
		}
		if sent == 0 || time.Since(since) < quiet {
			return fmt.Errorf("the broker has sent %d messages so far", sent)
		}
		return nil
	}
}
