package numbered

import (
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// watchOvertaken returns a function that reports whether a wait for the messages of topic is in vain. That is so if order is
// required, and the handler and the group have both passed a message. The consumer first has to finish its backlog, which
// would otherwise count as missing too. It then gets waits.Settle, so that a mere swap is reported as a wrong order.
func (t *Topic) watchOvertaken(topic *check.Topic) func() bool {
	var former int
	var since time.Time
	return func() bool {
		t.report.T.Helper()
		if passed := t.countPassed(topic); passed == 0 || passed != former {
			former = passed
			since = time.Now()
			return false
		}
		return poll.Since(since) >= t.scaled(waits.Settle) && t.isOvertakingFinal()
	}
}

// isOvertakingFinal reports whether no later event can change the verdict on an overtaken message. Compaction may yet excuse
// the message, and a case that lists a wrong order as known has to see it arrive.
func (t *Topic) isOvertakingFinal() bool {
	t.report.T.Helper()
	c := check.ConsumerOrder
	if t.backend.Mode().ReadsCompacted || t.mayCompact() || t.owners.Judge.IsListed(c.ID, c.Text) {
		return false
	}
	if t.results.hasPartitions.Load() { // The message may still arrive in another partition of the output.
		return false
	}
	return t.spec.Ordered || t.unordered() == ""
}

// countPassed returns the number of unhandled messages if the group has committed all of them, and the handler has passed at
// least one. Otherwise it returns zero.
func (t *Topic) countPassed(topic *check.Topic) int {
	if t.spec.AnyOrder || len(topic.Query(check.Overtaken)) == 0 {
		return 0
	}
	n := countStored(topic, isUnhandled)
	if len(t.findUnfinished(topic)) < n {
		return 0
	}
	return n
}
