package tally

import (
	"slices"
	"time"
)

// arrivals is what the links have seen of the members that have joined a group.
type arrivals struct {
	joins Series
	// generation is the latest one of a classic Kafka group, and members has those who have joined it.
	generation int64
	members    map[string]bool
	// largest is the most members that one generation has had.
	largest int
	// consumers has the open connections of a RocketMQ group, each with the time of its latest request.
	consumers map[*Conn]time.Time
}

// Membership is what the links have seen of a group's members.
type Membership struct {
	// Joins counts the rebalances of a classic Kafka group, and the new members of any other group.
	Joins Series
	// Size is the most members that the links know the group to have had at one time. It may be too small.
	Size int
	// Connections counts those of a RocketMQ group's consumers, each of which has at least one.
	Connections int
}

// Membership returns what the links have seen of a group. The source has a topic only on Pulsar. A RocketMQ consumer
// counts only if it has sent a request since a time, because a closed one may leave its connection open.
func (t *Tally) Membership(source Source, since time.Time) Membership {
	t.mu.Lock()
	defer t.mu.Unlock()
	a := t.arrivals[source]
	if a == nil {
		return Membership{}
	}
	m := Membership{Joins: slices.Clone(a.joins), Size: a.largest}
	atNode := map[string]int{}
	for c, asked := range a.consumers {
		if !asked.Before(since) {
			m.Connections++
			atNode[c.node]++
			m.Size = max(m.Size, atNode[c.node])
		}
	}
	return m
}

// LatestJoin returns when a member has last joined any group, or zero.
func (t *Tally) LatestJoin() (at time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, a := range t.arrivals {
		at = Later(at, a.joins.Latest().At)
	}
	return at
}

// TurnedAway returns when Pulsar has last rejected a consumer because an Exclusive subscription had one, or zero.
func (r Reading) TurnedAway() (at time.Time) {
	for _, e := range r.Errors {
		if e.Code.Name == "ConsumerBusy" {
			at = Later(at, e.Latest().At)
		}
	}
	return at
}

// arrivalsOf returns a record that is not kept if the tally is full.
func (t *Tally) arrivalsOf(source Source) *arrivals {
	a := t.arrivals[source]
	if a != nil {
		return a
	}
	a = &arrivals{members: map[string]bool{}, consumers: map[*Conn]time.Time{}}
	if t.arrivals == nil {
		t.arrivals = map[Source]*arrivals{}
	}
	if len(t.arrivals) < maxKeys {
		t.arrivals[source] = a
	}
	return a
}

// Join notes a new member of a Kafka group whose broker assigns the partitions.
func (c *Conn) Join(group string) {
	c.update(func(t *Tally, now time.Time) { t.arrivalsOf(Source{Group: group}).joins.add(now, 1) })
}

// JoinGeneration notes that a member has joined a classic Kafka group. The members of one rebalance count as one join.
func (c *Conn) JoinGeneration(group, member string, generation int64) {
	c.update(func(t *Tally, now time.Time) {
		a := t.arrivalsOf(Source{Group: group})
		if generation != a.generation || a.members[member] || len(a.members) >= maxKeys {
			a.joins.add(now, 1)
			a.generation = generation
			clear(a.members)
		}
		a.members[member] = true
		a.largest = max(a.largest, len(a.members))
	})
}

// Consume notes a request of a RocketMQ consumer. That protocol has no request to join, so the first one on a connection
// counts as a join.
func (c *Conn) Consume(group string) {
	c.update(func(t *Tally, now time.Time) {
		a := t.arrivalsOf(Source{Group: group})
		if _, isKnown := a.consumers[c]; !isKnown {
			a.joins.add(now, 1)
		}
		a.consumers[c] = now
	})
}
