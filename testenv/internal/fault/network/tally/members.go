package tally

import "sync"

// members has the connection on which each member of a Kafka group has last contacted its coordinator.
type members struct {
	mu     sync.Mutex
	latest map[member]*Conn
	// isLost has an entry for each member whose latest connection has ended. It is false if the client has closed it.
	isLost map[member]bool
}

type member struct{ group, id string }

// NoteMember notes a request with which a member joins its Kafka group, or stays in it.
func (c *Conn) NoteMember(group, id string) {
	if c.tally == nil || id == "" {
		return
	}
	m := &c.tally.members
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.latest == nil || len(m.latest) > maxKeys {
		m.latest = map[member]*Conn{}
		m.isLost = map[member]bool{}
	}
	m.latest[member{group, id}] = c
	delete(m.isLost, member{group, id})
}

func (c *Conn) disconnectMembers() {
	if c.tally == nil {
		return
	}
	m := &c.tally.members
	m.mu.Lock()
	defer m.mu.Unlock()
	for one, latest := range m.latest {
		if latest == c {
			m.isLost[one] = c.link.Condition().IsLost
		}
	}
}

// Members lists the member IDs of a Kafka group by the state of their latest connection. Some may have left the group.
type Members struct {
	Connected []string
	// Closed have closed the connection themselves, and Lost have lost it to a fault or to the broker.
	Closed, Lost []string
}

// MembersOf returns the members of a group that the links have seen.
func (t *Tally) MembersOf(group string) (all Members) {
	m := &t.members
	m.mu.Lock()
	defer m.mu.Unlock()
	for one := range m.latest {
		switch isLost, hasEnded := m.isLost[one]; {
		case one.group != group:
		case !hasEnded:
			all.Connected = append(all.Connected, one.id)
		case isLost:
			all.Lost = append(all.Lost, one.id)
		default:
			all.Closed = append(all.Closed, one.id)
		}
	}
	return all
}
