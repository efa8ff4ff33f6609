package observed

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	pulsarframes "github.com/brokerfault/brokerfault/testenv/internal/pulsar/frames"
	rocketmqframes "github.com/brokerfault/brokerfault/testenv/internal/rocketmq/frames"
)

// counter has the frames of one broker's links, and the names of their types.
type counter struct {
	rules *framing.Rules
	types map[string]int
}

func (c *Clients) count(rules *framing.Rules, types map[string]int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counters = append(c.counters, counter{rules, types})
}

func kafkaTypes() map[string]int {
	types := map[string]int{}
	for key := range int16(kmsg.MaxKey + 1) {
		types[kmsg.NameForKey(key)] = int(key)
	}
	return types
}

func pulsarTypes() map[string]int {
	types := map[string]int{}
	for _, name := range pulsarframes.Types() {
		types[name], _ = pulsarframes.Type(name)
	}
	return types
}

func rocketMQTypes() map[string]int {
	types := map[string]int{}
	for frameType, name := range rocketmqframes.Names() {
		types[name] = frameType
	}
	return types
}

// Requests returns how many requests of each kind the clients have sent, by the protocol's names.
func (c *Clients) Requests() map[string]int {
	c.mu.Lock()
	defer c.mu.Unlock()
	sent := map[string]int{}
	for _, counted := range c.counters {
		for name, frameType := range counted.types {
			if n := counted.rules.Seen(frameType, link.Up); n > 0 {
				sent[name] += int(n)
			}
		}
	}
	return sent
}
