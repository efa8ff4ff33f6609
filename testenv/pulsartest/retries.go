package pulsartest

import (
	"context"
	"fmt"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// Committed returns the subscription's position in each partition. A consumer that calls ReconsumeLater copies a failed
// message to its retry topic and acknowledges the original, so that message counts as uncommitted until the copy is
// acknowledged too.
func (d *driver) Committed(ctx context.Context, partitions int) ([]int64, error) {
	// The positions are read first, because a copy is stored before its original is acknowledged.
	offsets, err := d.topicStore.Committed(ctx, partitions)
	if err != nil || !d.handlerFails {
		return offsets, err
	}
	isWaiting := map[string]bool{}
	for _, topic := range d.retryTopics() {
		if err := d.addUnacknowledged(ctx, topic, isWaiting); err != nil {
			return nil, fmt.Errorf("read the retry topic %q: %w", topic, err)
		}
	}
	if len(isWaiting) == 0 {
		return offsets, nil
	}
	for p := range offsets {
		err := d.Scan(ctx, p, "", func(r store.Record) {
			if isWaiting[r.Value] {
				offsets[p] = min(offsets[p], r.Offset)
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return offsets, nil
}

// retryTopics returns the other topics of the claim's namespace to which the client has subscribed.
func (d *driver) retryTopics() []string {
	return seq.Filter(hooks.PulsarTopics(d.broker).Of("SUBSCRIBE"), func(topic string) bool {
		return strings.HasPrefix(topic, "persistent://"+d.namespace+"/") && !d.isGiven(topic)
	})
}

// addUnacknowledged adds the values that the subscription's position in a topic has not passed.
func (d *driver) addUnacknowledged(ctx context.Context, topic string, values map[string]bool) error {
	retries := d.topicStore
	retries.Topic = topic
	retries.Partitioned = false // A client subscribes to each partition under its own name.
	position, err := retries.Committed(ctx, 1)
	if err != nil || position[0] < 0 { // Without the subscription, the topic delivers nothing to this consumer.
		return err
	}
	return retries.Scan(ctx, 0, "", func(r store.Record) {
		if r.Offset >= position[0] {
			values[r.Value] = true
		}
	})
}
