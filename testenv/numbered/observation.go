package numbered

import (
	"runtime/debug"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/commits"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
)

// largeTopic is the number of messages above which the test process uses more memory for the topic than for all the rest.
const largeTopic = 100_000

// observe returns the input for the commit checks, without the messages that are stored twice.
func (t *Topic) observe(topic *check.Topic) commits.Observation {
	if t.history.Len() > largeTopic {
		// The observation needs as much memory as the history. The garbage collector lets the heap grow to twice the
		// memory that was live at its last run, so a run while both are live would allow twice their sum. Collecting
		// now makes it unlikely that the next run starts while the observation is in use.
		debug.FreeOSMemory()
	}
	g := &t.group
	o := commits.Observation{Began: g.began, Faults: slices.Clone(g.Faults())}
	o.Partitions = make([][]commits.Message, t.messages.Partitions())
	g.mu.Lock()
	o.Unconfirmed = slices.Clone(g.unconfirmed)
	o.Unread = slices.Clone(g.unread)
	o.Reads = slices.Clone(g.reads)
	g.mu.Unlock()
	mayBeWorkerPool := t.spec.AnyOrder || t.spec.Keys > 0
	isSoleKafkaMember := t.backend.kind == onKafka && !g.shared.Load()
	o.Sequential = isSoleKafkaMember && !mayBeWorkerPool && !t.backend.hidesDelivered()
	byNumber := make([]*commits.Message, t.history.Len()+1)
	for p, records := range topic.Read.Partitions {
		o.Partitions[p] = make([]commits.Message, len(records))
		for i, r := range records {
			if topic.Copies(r.ID) == 1 {
				o.Partitions[p][i] = commits.Message{Number: int(r.ID), Partition: p, Offset: r.Offset}
				byNumber[r.ID] = &o.Partitions[p][i]
			}
		}
	}
	for e := range t.history.EventsOf(history.Sent, history.Handled) {
		for id := range e.IDs() {
			if int(id) >= len(byNumber) || byNumber[id] == nil {
				continue // The read did not find exactly one copy of the message.
			}
			message := byNumber[id]
			at := g.began.Add(e.At)
			if e.Kind == history.Sent {
				message.Sent = at
			} else {
				message.Handled = append(message.Handled, at)
			}
		}
	}
	for p, messages := range o.Partitions {
		o.Partitions[p] = slices.DeleteFunc(messages, func(m commits.Message) bool { return len(m.Handled) == 0 })
	}
	o.Readings = g.Readings()
	return o
}
