package numbered

import (
	"cmp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka/reference"
)

// gaps has the offsets without a record in each partition of a Kafka topic, in ascending order. Offsets never change,
// so each message that compaction has removed has left a missing offset. A message that was never stored leaves none,
// and a message that retention has removed lies before the partition's start. Transaction markers and aborted records
// count as records, so they are not gaps.
type gaps [][]reference.Gap

// location is an offset of a partition.
type location struct {
	partition int
	offset    int64
}

func (g gaps) has(at location) bool {
	_, found := slices.BinarySearchFunc(g[at.partition], at.offset, func(gap reference.Gap, offset int64) int {
		if gap.To <= offset {
			return -1
		}
		return max(0, cmp.Compare(gap.From, offset))
	})
	return found
}

// count returns how many missing offsets of a partition meet a condition.
func (g gaps) count(partition int, meets func(location) bool) (n int) {
	for _, gap := range g[partition] {
		for offset := gap.From; offset < gap.To; offset++ {
			if meets(location{partition, offset}) {
				n++
			}
		}
	}
	return n
}

// absent is a message that a read lacks.
type absent struct {
	id history.ID
	// at is known for the reference client's messages, and otherwise nil.
	at *location
	// partitions are those that still have the message's key.
	partitions []int
	// isReplaced says that the rest of the topic fits a compaction of this message, and that the caller asks about it.
	isReplaced bool
}

// explain returns the replaced messages for which there is a missing offset, and the least number of those for which
// there is none. Only the offsets for which isUsable is true count.
//
// A message with a known position needs its own offset. The others share the remaining offsets of their partition. If
// those are too few, nothing shows which of the messages were compacted, so none of them is explained.
func (g gaps) explain(messages []absent, isUsable func(location) bool) (explained []history.ID, excess int) {
	taken := map[location]bool{}
	var unplaced []absent
	for _, m := range messages {
		if m.at != nil {
			taken[*m.at] = true
		}
		switch {
		case !m.isReplaced:
		case m.at == nil:
			unplaced = append(unplaced, m)
		case g.has(*m.at) && isUsable(*m.at):
			explained = append(explained, m.id)
		default:
			excess++
		}
	}
	isFree := func(at location) bool { return !taken[at] && isUsable(at) }
	for _, p := range poolsOf(unplaced) {
		offsets := 0
		for partition := range p.partitions {
			offsets += g.count(partition, isFree)
		}
		if len(p.messages) <= offsets {
			explained = append(explained, p.messages...)
		}
		excess += max(0, len(p.messages)-offsets)
	}
	slices.Sort(explained)
	return explained, excess
}

// pool has messages that share the missing offsets of some partitions.
type pool struct {
	messages   []history.ID
	partitions map[int]bool
}

// poolsOf returns a pool for each partition, or a single one if the producer has spread a key over several partitions.
func poolsOf(messages []absent) map[int]*pool {
	isSpread := slices.ContainsFunc(messages, func(m absent) bool { return len(m.partitions) > 1 })
	pools := map[int]*pool{}
	for _, m := range messages {
		name := m.partitions[0]
		if isSpread {
			name = 0
		}
		if pools[name] == nil {
			pools[name] = &pool{partitions: map[int]bool{}}
		}
		pools[name].messages = append(pools[name].messages, m.id)
		for _, partition := range m.partitions {
			pools[name].partitions[partition] = true
		}
	}
	return pools
}
