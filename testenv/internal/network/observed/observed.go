// Package observed records what the requests on a broker's links reveal about their clients: library, settings
// and the names in use. It also knows which failures those settings cause.
package observed

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
)

// Property is something that requests reveal.
type Property string

// The properties. The protocol decides which of them a client has.
const (
	Library          Property = "library"
	Acks             Property = "acks"
	Idempotence      Property = "idempotence"
	Isolation        Property = "isolation level"
	SessionTimeout   Property = "session timeout"
	SubscriptionType Property = "subscription type"
	// Topic and Group are names, which differ in each test. They are not part of [Clients.Settings].
	Topic Property = "topic"
	Group Property = "group"
)

const (
	// maxFrames is how many frames of a type are decoded. Later ones are streamed, which is cheaper.
	maxFrames = 256
	// maxValues and maxValueBytes bound what a client can put into a report.
	maxValues, maxValueBytes = 32, 300
)

// Clients has the properties of all clients of one test. The zero value is ready for use.
type Clients struct {
	mu       sync.Mutex
	values   map[Property][]string
	counters []counter
}

// Add records a value, unless it is empty.
func (c *Clients) Add(p Property, value string) {
	value = value[:min(len(value), maxValueBytes)]
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.values == nil {
		c.values = map[Property][]string{}
	}
	if i, seen := slices.BinarySearch(c.values[p], value); !seen && value != "" && len(c.values[p]) < maxValues {
		c.values[p] = slices.Insert(c.values[p], i, value)
	}
}

// Values returns the sorted values of a property.
func (c *Clients) Values(p Property) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.values[p])
}

// Settings returns the values by property, separated by " and ". It returns nil if nothing was seen.
func (c *Clients) Settings() (settings map[string]string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range slices.Sorted(maps.Keys(c.values)) {
		if p == Topic || p == Group {
			continue
		}
		if settings == nil {
			settings = map[string]string{}
		}
		settings[string(p)] = strings.Join(c.values[p], " and ")
	}
	return settings
}

// sample hands the first requests of a type to read, and changes none of them.
func sample(rules *framing.Rules, frameType int, read func(frame []byte)) {
	var rule atomic.Pointer[framing.Rule]
	var frames atomic.Int64
	rule.Store(rules.Add(framing.Match{Type: frameType}, framing.Edit(func(frame []byte, _ func() bool) *framing.Outcome {
		read(frame)
		if r := rule.Load(); frames.Add(1) >= maxFrames && r != nil {
			r.Remove()
		}
		return nil
	})))
}
