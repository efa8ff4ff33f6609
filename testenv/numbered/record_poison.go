package numbered

import (
	"fmt"
	"hash/maphash"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/backend"
)

// poison is what a topic knows about the messages of [Spec.Poison], apart from their history.
type poison struct {
	// numbers maps the hash of each encoded poison value to its number.
	numbers sync.Map
	// twins has two numbers with the same value, or is nil.
	twins       atomic.Pointer[[2]string]
	deadLetters deadLetters
	// deadLetterTopic is [Topic.DeadLetters].
	deadLetterTopic string
}

// findHealthyNumber returns a number that is not poison. It ends the case if the Spec's fields about poison are invalid.
func (rc *recorder) findHealthyNumber() string {
	rc.owners.Test.Helper()
	const first, last = 17, 1000
	switch spec := rc.spec; {
	case spec.Poison == nil && spec.NoDeadLetters:
		rc.owners.Reject("Spec.NoDeadLetters is about poison messages: mark those with Spec.Poison")
	case spec.DeadLetters != "" && spec.NoDeadLetters:
		rc.owners.Reject("Spec.DeadLetters and Spec.NoDeadLetters contradict each other: set one of them")
	case spec.DeadLetters == spec.Name:
		rc.owners.Reject("Spec.DeadLetters is the topic's own name: it has to be another topic")
	}
	for n := first; n <= last; n++ {
		if number := rc.numberOf(history.ID(n)); rc.spec.Poison == nil || !rc.spec.Poison(number) {
			return number
		}
	}
	rc.owners.Reject("Spec.Poison marks every message from #%d to #%d: the checks need healthy messages too", first, last)
	return ""
}

// recognizePoison makes the topic's form remember each poison value, because Spec.Decode may reject a malformed one.
func (rc *recorder) recognizePoison() {
	if rc.spec.Poison == nil || rc.spec.Encode == nil {
		return
	}
	seed := maphash.MakeSeed()
	plain := rc.form
	rc.form.Encode = func(number string) []byte {
		value := plain.Encode(number)
		if rc.spec.Poison(number) {
			if earlier, _ := rc.numbers.LoadOrStore(maphash.Bytes(seed, value), number); earlier != number {
				rc.twins.CompareAndSwap(nil, &[2]string{fmt.Sprint(earlier), number})
			}
		}
		return value
	}
	rc.form.Decode = func(value []byte) (string, error) {
		if number, isPoison := rc.numbers.Load(maphash.Bytes(seed, value)); isPoison {
			return fmt.Sprint(number), nil
		}
		return plain.Decode(value)
	}
}

// watchPoison has the topic mark its poison messages from now on, and creates the dead-letter topic.
func (rc *recorder) watchPoison() {
	rc.report.T.Helper()
	if rc.spec.Poison != nil {
		rc.reference.IsPoison = func(id history.ID) bool { return rc.spec.Poison(rc.numberOf(id)) }
		rc.owners.Judge.AtEnd(rc.rejectUnusedPoison)
		rc.owners.Judge.AddObstacle(rc.describeBlockage)
	}
	if rc.spec.NoDeadLetters || rc.spec.Poison == nil && rc.spec.DeadLetters == "" {
		return
	}
	if err := rc.createDeadLetters(); err != nil {
		rc.owners.Reject("create the dead-letter topic: %v", err)
	}
}

// findPoison returns the first poison message that meets a condition, or zero.
func (rc *recorder) findPoison(meets func(*history.Record) bool) history.ID {
	return rc.history.Query(func(s *history.State) history.ID {
		for id := range s.All().IDs() {
			if r := s.Record(id); r.Poisoned && meets(r) {
				return id
			}
		}
		return 0
	})
}

// rejectPoisonMistakes ends the case if its handler or its Encode does not fit Spec.Poison.
func (rc *recorder) rejectPoisonMistakes() {
	rc.report.T.Helper()
	if rc.spec.Poison == nil {
		return
	}
	if twins := rc.twins.Load(); twins != nil {
		rc.owners.Reject("Spec.Encode returns the same value for the poison messages %s and %s: put the number into it",
			twins[0], twins[1])
	}
	if id := rc.findPoison(func(r *history.Record) bool { return len(r.Deliveries) > 0 }); id != 0 {
		rc.owners.Reject("%s message #%d, which Spec.Poison marks: let the handler reject it first", rc.results.reporter(), id)
	}
}

// rejectUnusedPoison ends a case that would pass although its consumer has met no poison message.
func (rc *recorder) rejectUnusedPoison() {
	rc.report.T.Helper()
	if rc.findPoison(func(r *history.Record) bool { return !r.Excused || r.DeadLetters > 0 }) == 0 {
		rc.owners.Reject("Spec.Poison marks none of the messages that the consumer of %q had to get (the last is #%d): mark more",
			rc.name, rc.history.Len())
	}
}

// considerPoison adds to the error about unhandled messages how poison may explain them. It cites the first of them.
func (rc *recorder) considerPoison(topic *check.Topic, unhandled []check.Violation, err error) error {
	rc.report.T.Helper()
	first := unhandled[0].ID
	if id := topic.Query(func(v *check.View) history.ID { return poisonBefore(v, first) }); id != 0 {
		err = fmt.Errorf("%w; #%d directly follows the poison message #%d", err, first, id)
	}
	if rc.deadLetterTopic == "" {
		return err
	}
	ctx, cancel := rc.limited(waits.BestEffort)
	defer cancel()
	if err := rc.readDeadLetters(ctx); err != nil {
		rc.env.Note("the reference client: %v", err)
	}
	dead := rc.history.Query(func(s *history.State) int {
		return seq.Count(unhandled, func(m check.Violation) bool { return s.Record(m.ID).DeadLetters > 0 })
	})
	if dead > 0 {
		err = fmt.Errorf("%w; the dead-letter topic has %d of the unhandled messages, which are not poison", err, dead)
		if rc.traits.MovesDeadLetters {
			const format = "%w; if an outage needs more than %d retries, raise the group's MaxRetries with CreateGroup"
			err = fmt.Errorf(format, err, backend.MaxRetries)
		}
	}
	return err
}

// describeBlockage describes a consumer that stays at a poison message throughout [waits.Settle], or returns "".
func (rc *recorder) describeBlockage() string {
	topic, err := rc.readWithoutAppending(waits.BestEffort)
	if err != nil || !rc.history.Query(hasDeliveries) {
		return ""
	}
	rc.awaitThat(waits.Settle, func() bool { return topic.Query(findBlockingPoison) == 0 })
	id := topic.Query(findBlockingPoison)
	if id == 0 {
		return ""
	}
	return fmt.Sprintf("the consumer of %q has stopped at the poison message #%d, and has handled no later message of its partition "+
		"(RequireHandled fails for that after a fault that takes effect)", rc.name, id)
}

// findBlockingPoison returns a poison message that directly follows the last handled message of its partition, or is the
// first one there, and that has unhandled messages behind it. It returns zero if there is none.
func findBlockingPoison(v *check.View) history.ID {
	waiting := make([][]check.Placed, len(v.Read.Partitions))
	for p := range v.Deliverable() {
		if p.Handled > 0 {
			waiting[p.Partition] = nil
		} else {
			waiting[p.Partition] = append(waiting[p.Partition], p)
		}
	}
	for _, messages := range waiting {
		if slices.ContainsFunc(messages, check.Placed.NeedsHandling) && messages[0].Poisoned {
			return messages[0].ID
		}
	}
	return 0
}

// poisonBefore returns the message that precedes another in its partition if it is poison, and otherwise zero. It also returns
// zero if that says nothing, because at least half of the healthy messages follow a poison one.
func poisonBefore(v *check.View, id history.ID) (found history.ID) {
	var previous check.Placed
	var healthy, following int
	for p := range v.Deliverable() {
		followsPoison := previous.ID != 0 && previous.Partition == p.Partition && previous.Poisoned
		if p.ID == id && followsPoison {
			found = previous.ID
		}
		if !p.Poisoned {
			healthy++
		}
		if !p.Poisoned && followsPoison {
			following++
		}
		previous = p
	}
	if 2*following >= healthy {
		return 0
	}
	return found
}
