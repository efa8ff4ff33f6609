package pulsartest

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
)

// isGiven reports whether a name is that of the claim's topic, or of one of its partitions.
func (d *driver) isGiven(topic string) bool {
	return topic == d.topic || strings.HasPrefix(topic, d.topic+"-partition-")
}

// WrongTopic tolerates additional topics, such as one for dead letters.
func (d *driver) WrongTopic() error {
	used := slices.Concat(hooks.PulsarTopics(d.broker).Of("PARTITIONED_METADATA"), hooks.PulsarTopics(d.broker).Of("LOOKUP"))
	// Perhaps only the producer has looked up the given topic, so a consumer is judged by what it subscribes to.
	if d.consuming.Load() && slices.ContainsFunc(used, d.isGiven) {
		used = hooks.PulsarTopics(d.broker).Of("SUBSCRIBE")
	}
	used = slices.DeleteFunc(slices.Clone(used), func(topic string) bool { return slices.Contains(d.earlier, topic) })
	if len(used) == 0 || slices.ContainsFunc(used, d.isGiven) {
		return nil
	}
	return fmt.Errorf("the client uses the topic %q, but was given %q: pass that full name to the wrapper", used[0], d.topic)
}

func (d *driver) WrongGroup(ctx context.Context) error {
	stats, err := d.broker.TopicStats(ctx, d.Partition(0))
	if _, ok := stats.Subscriptions[d.subscription]; err != nil || ok || d.reads {
		return err
	}
	used := slices.DeleteFunc(slices.Sorted(maps.Keys(stats.Subscriptions)), func(name string) bool {
		return strings.HasPrefix(name, reference.ReaderPrefix)
	})
	return fmt.Errorf("the consumer uses the subscription %q, but was given %q: pass that name to the wrapper, or set Client.Subscription",
		strings.Join(used, ", "), d.subscription)
}
