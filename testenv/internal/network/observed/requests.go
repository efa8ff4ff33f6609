package observed

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
	pulsarframes "github.com/brokerfault/brokerfault/testenv/internal/pulsar/frames"
)

// counter has the frames of one broker's links, and their names by type.
type counter struct {
	rules *framing.Rules
	names []string
}

func (c *Clients) count(rules *framing.Rules, names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counters = append(c.counters, counter{rules, names})
}

func kafkaNames() (names []string) {
	for key := range int16(kmsg.MaxKey + 1) {
		names = append(names, kmsg.NameForKey(key))
	}
	return names
}

func pulsarNames() []string {
	names := make([]string, framing.Types)
	for _, name := range pulsarframes.Types() {
		frameType, _ := pulsarframes.Type(name)
		names[frameType] = name
	}
	return names
}

// Requests returns how many requests of each kind the clients have sent, by the protocol's names.
func (c *Clients) Requests() map[string]int {
	c.mu.Lock()
	defer c.mu.Unlock()
	sent := map[string]int{}
	for _, counted := range c.counters {
		for frameType, name := range counted.names {
			if n := counted.rules.Seen(frameType, link.Up); n > 0 && name != "" {
				sent[name] += int(n)
			}
		}
	}
	return sent
}
