package testenv

import (
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
)

// AdminAddresses returns the inter-broker address of each running broker, by ID. These need neither TLS
// nor authentication, and no network fault affects them. They may change when a broker restarts.
// Those of an attached broker require the same TLS and authentication as [Kafka.Addresses].
func (k *Kafka) AdminAddresses() map[int]string {
	k.env.offersBypass.Store(true)
	return k.control.AdminAddresses()
}

// WatchTopics returns a function that lists the topics whose metadata clients request from now until
// the test ends. It sees nothing under TLS.
func (k *Kafka) WatchTopics() func() []string {
	var seen sync.Map
	if match, err := k.control.Match(kafka.Frames{Key: kmsg.Metadata.Int16()}); err == nil {
		rule := k.control.Wire.Add(match, framing.Edit(func(frame []byte, _ func() bool) *framing.Outcome {
			for _, topic := range frames.RequestedTopics(frame) {
				seen.Store(topic, true)
			}
			return nil
		}))
		k.env.t.Cleanup(rule.Remove)
	}
	return func() (topics []string) {
		for topic := range seen.Range {
			topics = append(topics, topic.(string))
		}
		slices.Sort(topics)
		return topics
	}
}
