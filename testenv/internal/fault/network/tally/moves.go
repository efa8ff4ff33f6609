package tally

import (
	"maps"
	"slices"
	"time"
)

// MoveKind says what a client has done with its group's position.
type MoveKind int

const (
	// Commit is a request to commit the offset.
	Commit MoveKind = iota
	// Position is the broker's response with the committed offset, which is negative if there is none.
	Position
	// Seek is a Kafka fetch below the offset, which the client knows to be committed. On Pulsar it is a request to move or
	// delete a subscription, and has no offset.
	Seek
)

// Move is a request or a response about a group's position in one partition.
type Move struct {
	Kind MoveKind
	// The topic of the Source is never empty. On Pulsar it names the partition.
	Source
	// Broker is the name of the RocketMQ broker, which numbers its own queues. It is empty if the request does not have it.
	Broker string
	// Node is the argument of [Decoder.At] for the client's connection.
	Node      string
	Partition int
	Offset    int64
	// Instance is the argument of [Decoder.Of] for the client's connection.
	Instance int
	// IsTentative says that a successful commit does not show that the group has reached its offset.
	IsTentative bool
	// IsAnonymous says that a Kafka commit names no member, so it may be an operator's.
	IsAnonymous bool
}

// Watcher gets each move as the links see it. For a commit, it may return a function to call if that commit succeeds.
// A watcher must not call the tally.
type Watcher func(Move) (confirm func())

// Watch passes the later moves of a group's position in a topic to a watcher, in place of any earlier one.
func (t *Tally) Watch(source Source, w Watcher) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.watchers == nil {
		t.watchers = map[Source]Watcher{}
	}
	t.watchers[source] = w
}

func (t *Tally) report(m Move) (confirm func()) {
	if watch := t.watchers[m.Source]; watch != nil {
		return watch(m)
	}
	return nil
}

// Move notes a move. If it is a commit, call confirm once it has succeeded.
func (c *Conn) Move(m Move) (confirm func()) {
	var watched func()
	m.Node = c.node
	m.Instance = c.instance
	c.update(func(t *Tally, _ time.Time) { watched = t.report(m) })
	return func() {
		if watched != nil {
			watched()
		}
	}
}

// GroupsOf returns the groups that have got messages of a topic, or have asked Kafka about its first partition, sorted.
func (t *Tally) GroupsOf(topic string) []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	var groups []string
	if l := t.kafka.logs[Partition{Topic: topic}]; l != nil {
		groups = slices.Collect(maps.Keys(l.groups))
	}
	for source, s := range t.streams {
		if source.Topic == topic && len(s.Delivered) > 0 {
			groups = append(groups, source.Group)
		}
	}
	slices.Sort(groups)
	return groups
}
