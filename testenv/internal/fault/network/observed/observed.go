// Package observed records what the requests to a broker reveal about their clients: library, settings and the names in
// use. It also knows which failures those settings cause.
package observed

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Property is a client attribute that requests reveal.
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
	// maxFrames limits the decoded frames per type. Later ones are streamed, which is cheaper.
	maxFrames = 256
	// maxValues and maxValueBytes bound the number and length of a property's values in a report.
	maxValues, maxValueBytes = 32, 300
)

// Clients holds the properties of all clients of one test. The zero value is ready for use.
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

// sample passes the first maxFrames requests of a type to read, without changing them.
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

const (
	off             = "off"
	readUncommitted = "read_uncommitted"
)

// Failure describes a failed check, for [Clients.Explain].
type Failure struct {
	Check   string
	Symptom evidence.Symptom
	// Failover means that a fault may have moved a leader, rather than affecting only the client or its connections.
	Failover bool
	// OfOutput means that the check is about what a service has written, so that its producer counts too.
	OfOutput bool
}

// Cause is a setting that explains failures. The zero value means no cause.
type Cause struct {
	// Setting is the observed value, such as "acks=1". Fix says what to change.
	Setting, Fix string
}

// Explain returns the client setting, as seen in requests, that causes a failure.
func (c *Clients) Explain(f Failure) Cause {
	has := func(p Property, value string) bool { return slices.Contains(c.Values(p), value) }
	// Several values mean several producers. It is then unknown which one lost a record, so the joined text matches no
	// case below.
	acks := strings.Join(c.Values(Acks), " ")
	component, _, _ := strings.Cut(f.Check, "/")
	ofProducer := component == "topic" || component == "transaction"
	// The acks setting cannot cause a loss in a consumer, but can in a service's output.
	dependsOnAcks := ofProducer || f.OfOutput
	lost := f.Symptom == evidence.Loss && dependsOnAcks || f.Check == "producer/withholds-ack"
	switch {
	case lost && acks == "0":
		return Cause{"acks=0", "set acks=all: with acks=0 the producer does not learn whether a record was stored"}
	case lost && acks == "1" && f.Failover:
		return Cause{"acks=1", "set acks=all: with acks=1 the leader acknowledges records that no follower has yet"}
	case ofProducer && (f.Symptom == evidence.Duplicates || f.Symptom == evidence.Order) && has(Idempotence, off):
		return Cause{"idempotence off", "enable idempotence, which needs acks=all: without it a retry can repeat or reorder records; " +
			"if the library has none, as kafka-go's Writer, allow that with Client.Repeats"}
	case component == "consumer" && f.Symptom == evidence.Phantom && has(Isolation, readUncommitted):
		return Cause{readUncommitted, "set isolation.level=read_committed: the consumer also reads aborted transactions"}
	}
	return Cause{}
}
