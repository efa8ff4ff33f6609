package numbered

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/conformance/workload"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/history"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

const (
	// commitLimit is how long a consumer gets to commit what it has handled. Most commit every five seconds at the latest.
	commitLimit = 7 * time.Second
	// lingerLimit is how long a producer gets to send what it has acknowledged early.
	lingerLimit = 10 * time.Second
	// settleFor lets the acknowledgements and the duplicates that are on their way arrive.
	settleFor = 2 * time.Second
)

const allowRepeats = "if duplicates are acceptable, set Repeats in the topic's Spec"

// RequireStored reads the topic back, and checks the messages of [Topic.Send] and [Topic.Next]: each acknowledged one
// is stored, in order, and as often as the [Spec] allows. Without ExactlyOnce, a duplicate is only a warning on Pulsar
// and RocketMQ, where a retry may store a message twice. A producer that still calls Next has to get a new
// acknowledgement first, within 45 seconds.
func (t *Topic) RequireStored() {
	t.report.T.Helper()
	t.checked = true
	t.requireNewAcknowledgement()
	topic := t.readBack(t.messages.Read)
	if topic == nil {
		return
	}
	acknowledged := check.Query(topic, func(v *check.View) int {
		return len(v.WhereSent(func(id history.ID) bool { return v.IsDue(id) && v.Record(id).Caller != history.Reference }))
	})
	if acknowledged == 0 && !hooks.Of(t.env).HasFailures() {
		hooks.Of(t.env).Reject("no message of %q was acknowledged, so there is nothing to check: send with Send or Next", t.Name)
	}
	t.env.RecordCount("acknowledged", acknowledged)
	defer t.takeWitness()()
	topic, late := t.awaitLateMessages(topic)
	t.rejectUnknownStored(topic)
	if t.report.Judge(topic, check.TopicNoLoss) && len(late) > 0 {
		early := check.TopicNoLoss.At(check.Advisory).Saying("a message is stored before it is acknowledged")
		early.Symptom = evidence.Violation
		early.Hint = "if the producer only queues a message, use Next in place of Send, and call done with the broker's result"
		t.report.Conclude(early, check.Listing("acknowledged early, and stored only later", late))
	}
	duplicates := withHint(check.TopicNoDuplicates, "make the producer idempotent, and leave retries to it; "+allowRepeats)
	if !t.backend.deduplicates && !t.spec.ExactlyOnce {
		duplicates = withHint(duplicates.At(check.Advisory), "set ExactlyOnce in the topic's Spec to fail the case, or Repeats to accept them")
	}
	t.report.Judge(topic, duplicates)
	if !t.spec.AnyOrder {
		t.report.Judge(topic, withHint(check.TopicOrder, "if the producer promises no order, set AnyOrder in the topic's Spec"))
	}
	if !t.spec.AnyOrder && t.spec.Keys > 0 {
		t.report.Judge(topic, check.TopicKeyAffinity)
	}
}

// awaitLateMessages reads the topic again while acknowledged messages are missing, since they may be in the producer's
// buffer. It returns a read in which the same messages are due, and those that the first read lacked.
func (t *Topic) awaitLateMessages(first *check.Topic) (*check.Topic, []check.Violation) {
	t.report.T.Helper()
	missing := first.Evaluate(check.TopicNoLoss).Violations
	if len(missing) == 0 {
		return first, nil
	}
	latest := first
	isMissing := func(v check.Violation) bool { return latest.Copies(v.ID) == 0 }
	deadline := time.Now().Add(hooks.Of(t.env).Scaled(lingerLimit))
	for slices.ContainsFunc(missing, isMissing) && time.Now().Before(deadline) {
		workload.Sleep(t.env.Context(), time.Second)
		latest = cmp.Or(t.readBack(t.messages.Peek), latest)
	}
	return check.Record(t.history, first.Read.AsOf, latest.Read.Partitions), missing
}

// requireNewAcknowledgement finds an asynchronous producer that takes messages but delivers none, since its calls
// succeed all the same.
func (t *Topic) requireNewAcknowledgement() {
	t.report.T.Helper()
	before := t.lastQueued.Load()
	if before == 0 {
		return
	}
	isSending := func() bool { return t.lastQueued.Load() > before }
	if t.await(settleFor, isSending); !isSending() {
		return
	}
	defer t.takeWitness()()
	t.report.Within(check.ProducerResumes.Saying("a new message of the producer is acknowledged"), check.ProducerLimit, nil, func(context.Context) error {
		if t.lastAcknowledged.Load() <= before {
			return fmt.Errorf("the producer has taken %d new messages, and none was acknowledged", t.lastQueued.Load()-before)
		}
		return nil
	})
}

// RequireHandled waits until [Topic.Handled] has seen every stored message, including a new one in each partition, and
// fails if that takes longer than the budget. It repeats that a few seconds later, because one success is not a
// recovery. Then it checks the order and the duplicates that the [Spec] allows, and that the group's position has
// never gone back. If the client has not met the latest fault yet, it first gets ten seconds to do so.
func (t *Topic) RequireHandled(budget time.Duration) {
	t.report.T.Helper()
	t.checked = true
	private := hooks.Of(t.env)
	if budget <= 0 {
		private.Reject("RequireHandled(%v): the budget must be positive", budget)
	}
	private.AwaitMeeting()
	topic, took, complete := t.awaitHandled(budget)
	if complete {
		private.RecordRecovery(hooks.Recovery{Claim: check.ConsumerComplete.Text, At: time.Now(), Reading: took, Limit: private.Scaled(budget)})
		t.awaitCommits(handledUpTo(topic))
		topic, _, _ = t.awaitHandled(budget)
	}
	if topic == nil {
		return
	}
	defer t.takeWitness()()
	t.report.Judge(topic, withHint(check.ConsumerNoPhantoms, "pass Handled the value of a message of this topic, or set Encode and Decode in its Spec"))
	t.judgeDuplicates(topic)
	if !t.deliversInAnyOrder() {
		t.report.Judge(topic, withHint(check.ConsumerOrder, "if the consumer is a pool of workers, set Keys or AnyOrder in the topic's Spec"))
	}
}

func (t *Topic) deliversInAnyOrder() bool {
	t.report.T.Helper()
	t.noteSubscriptionTypes()
	types := slices.Concat(t.subscriptionTypes, t.env.Observed("subscription type"))
	isUnordered := func(kind string) bool { return kind == "Shared" || kind == "Key_Shared" && t.spec.Keys == 0 }
	return t.spec.AnyOrder || t.backend.anyOrder || slices.ContainsFunc(types, isUnordered)
}

// noteSubscriptionTypes asks the broker, because TLS hides the types from the links. A broker that has loaded the topic
// anew knows a type only once a consumer is back.
func (t *Topic) noteSubscriptionTypes() {
	t.report.T.Helper()
	if t.backend.subscriptionTypes == nil {
		return
	}
	t.withReference(func(ctx context.Context) error {
		types, err := t.backend.subscriptionTypes(ctx)
		t.subscriptionTypes = append(t.subscriptionTypes, types...)
		return err
	})
}

// awaitHandled reads the topic, and reports whether all its messages are handled within the budget.
func (t *Topic) awaitHandled(budget time.Duration) (topic *check.Topic, took time.Duration, complete bool) {
	t.report.T.Helper()
	if topic = t.readBack(t.messages.Read); topic == nil {
		return nil, 0, false
	}
	limit, began := hooks.Of(t.env).Scaled(budget), time.Now()
	t.await(limit, func() bool { return len(topic.Evaluate(check.ConsumerComplete).Violations) == 0 })
	took = min(limit, time.Since(began))
	c, result := check.ConsumerComplete, topic.Evaluate(check.ConsumerComplete)
	err := t.report.Describe(result)
	if err == nil {
		return topic, took, t.report.ConcludeAt(c, &result, nil)
	}
	if !history.Query(t.history, hasDeliveries) {
		t.rejectUnknownHandled(topic)
	}
	err = fmt.Errorf("after %v, %w", limit, err)
	c.Symptom = evidence.Stall
	skipped := check.Query(topic, hasSkipped)
	keepsPartitionOrder := t.spec.Keys == 0 && !t.deliversInAnyOrder()
	switch {
	case t.backend.hidesDelivered != nil && t.backend.hidesDelivered() && (skipped || t.spec.FIFO):
		// The reference client cannot show whether the broker has offered these messages again, so it is no witness.
		c.Hint = "RocketMQ hides a message whose delivery was lost for its invisible time, which the proxy renews for a push consumer; give the check a longer budget"
		defer hooks.Of(t.env).WithWitness("", nil)()
		return topic, took, t.report.ConcludeAt(c, &result, err)
	case skipped && (keepsPartitionOrder || len(t.commits.behind(handledUpTo(topic))) == 0):
		c.Symptom, err = evidence.Loss, fmt.Errorf("%w, although later messages were", err)
	}
	defer t.takeWitness()()
	return topic, took, t.report.ConcludeAt(c, &result, err)
}

// hasSkipped reports whether a message is not handled although a later one of its partition is.
func hasSkipped(v *check.View) bool {
	missing := map[int]bool{}
	for p := range v.Deliverable() {
		if p.Handled > 0 && missing[p.Partition] {
			return true
		}
		missing[p.Partition] = missing[p.Partition] || p.Handled == 0
	}
	return false
}

func (t *Topic) judgeDuplicates(topic *check.Topic) {
	t.report.T.Helper()
	again := check.Query(topic, func(v *check.View) int {
		return len(v.Where(func(p check.Placed) bool { return len(p.Deliveries) > 1 }))
	})
	t.env.RecordCount("handled again", again)
	switch {
	case t.spec.Repeats:
		return
	case !t.backend.keepsCommits && hooks.Of(t.env).HitBrokers():
		t.env.Note("the broker may have forgotten commits during the fault, so the group's position is not checked")
	default:
		setback := check.ConsumerNoStaleCommit.At(check.Required)
		setback.Symptom, setback.Hint = evidence.Duplicates, "look for a commit of a partition that the member had lost; "+allowRepeats
		if !t.report.Conclude(setback, check.Listing("the group's committed position went back", t.commits.wentBack())) || !t.judgeRewind(topic) {
			return
		}
	}
	if t.spec.ExactlyOnce {
		once := check.ConsumerNoReplay.Saying("no message is handled twice")
		once.Finding = "handled twice"
		t.report.Judge(topic, once)
	}
}

// judgeRewind checks that the messages which were handled well before the first fault have not come again.
func (t *Topic) judgeRewind(topic *check.Topic) bool {
	t.report.T.Helper()
	c := withHint(check.ConsumerNoRewind.Saying("messages that were handled well before the fault are not handled again"), allowRepeats)
	c.Finding = "handled again"
	result := topic.Evaluate(c)
	err := t.report.Describe(result)
	isViolation := func(p check.Placed) bool {
		return slices.ContainsFunc(result.Violations, func(v check.Violation) bool { return v.ID == p.ID })
	}
	wasCommitted := func(v *check.View) bool {
		return len(v.Where(func(p check.Placed) bool { return p.Below(t.positionAtFault) && isViolation(p) })) > 0
	}
	if err != nil && !check.Query(topic, wasCommitted) {
		c.ID = check.ConsumerDeliversOnce.ID
		err = fmt.Errorf("%w; the committed position of %q never advanced past them, in %v before the fault", err, t.Group, hooks.Of(t.env).Scaled(commitLimit))
		c.Hint = "the broker delivers what is not committed again, so make sure that your code commits or acknowledges every message that it has handled; " + allowRepeats
	}
	return t.report.ConcludeAt(c, &result, err)
}

// prepareForFault makes sure that the consumer runs, and notes which messages must not come again.
func (t *Topic) prepareForFault() {
	t.report.T.Helper()
	defer t.pace.keepBatch()
	t.checkSentValues()
	if t.feeding {
		t.awaitConsumer()
	}
	if !history.Query(t.history, hasDeliveries) && !history.Query(t.history, hasUnknownValues) {
		return
	}
	topic := t.readBack(t.messages.Peek)
	if topic == nil {
		return
	}
	t.rejectUnknownHandled(topic)
	t.noteSubscriptionTypes()
	if t.feeding {
		t.excuseMessagesBeforeStart(topic)
	}
	if t.spec.Repeats {
		return
	}
	floor := handledUpTo(topic)
	t.awaitCommits(floor)
	t.positionAtFault = t.commits.position()
	t.history.Append(history.Event{Kind: history.Floor, Offsets: floor})
}

func hasDeliveries(s *history.State) bool {
	for id := range s.All().IDs() {
		if len(s.Record(id).Deliveries) > 0 {
			return true
		}
	}
	return false
}

// excuseMessagesBeforeStart allows a consumer to begin at the end of each partition, as many do by default.
func (t *Topic) excuseMessagesBeforeStart(topic *check.Topic) {
	started := map[int]bool{}
	for _, missed := range check.Query(topic, func(v *check.View) []check.Violation {
		return v.Where(func(p check.Placed) bool {
			started[p.Partition] = started[p.Partition] || p.Handled > 0
			return !started[p.Partition]
		})
	}) {
		t.history.Append(history.Event{Kind: history.Excused, Name: check.ConsumerStarts.ID, Span: history.One(missed.ID)})
	}
}

// handledUpTo returns the offset in each partition below which all messages are handled.
func handledUpTo(topic *check.Topic) []int64 {
	return check.Query(topic, func(v *check.View) []int64 {
		offsets, ended := make([]int64, len(v.Read.Partitions)), map[int]bool{}
		for p := range v.Deliverable() {
			switch {
			case ended[p.Partition]:
			case p.Handled == 0:
				// The messages of a Pulsar batch share an offset.
				offsets[p.Partition], ended[p.Partition] = min(offsets[p.Partition], p.Offset), true
			default:
				offsets[p.Partition] = p.Offset + 1
			}
		}
		return offsets
	})
}

// awaitCommits gives the consumer time to commit up to these offsets. It need not do so.
func (t *Topic) awaitCommits(offsets []int64) {
	workload.Sleep(t.env.Context(), settleFor)
	t.await(hooks.Of(t.env).Scaled(commitLimit)-settleFor, func() bool { return len(t.commits.behind(offsets)) == 0 })
}

// await returns when a condition holds or the limit has passed. The caller judges the state.
func (t *Topic) await(limit time.Duration, holds func() bool) {
	_, _ = poll.Until(t.env.Context(), poll.Options{Budget: limit, Every: workload.PollInterval}, func(context.Context) error {
		if !holds() {
			return errors.New("not yet")
		}
		return nil
	})
}

// readBack returns nil if the reference client has failed and the case continues.
func (t *Topic) readBack(read func(context.Context) (*check.Topic, error)) *check.Topic {
	t.report.T.Helper()
	var topic atomic.Pointer[check.Topic]
	t.withReference(func(ctx context.Context) error {
		result, err := read(ctx)
		topic.Store(result)
		return err
	})
	return topic.Load()
}

// withReference repeats a step of the reference client until it succeeds. Its failure says nothing about the client.
func (t *Topic) withReference(step func(context.Context) error) {
	t.report.T.Helper()
	limit := poll.Options{Budget: hooks.Of(t.env).Scaled(check.ConsumerLimit), Every: workload.PollInterval}
	if _, err := poll.Until(t.env.Context(), limit, step); err != nil {
		defer hooks.Of(t.env).WithWitness("", nil)()
		t.report.Conclude(check.ReferenceWorks, evidence.OfHarness(err))
	}
}

// takeWitness makes the reference client the witness, until restore is called.
func (t *Topic) takeWitness() (restore func()) {
	return hooks.Of(t.env).WithWitness("the reference client writes and reads every partition", func(ctx context.Context) error {
		topic, err := t.messages.Peek(ctx)
		if err != nil {
			return err
		}
		if _, err := t.Committed(ctx); err != nil {
			return err
		}
		return check.Listing("the broker lost records of the reference client", check.Query(topic, check.LostByBroker))
	})
}

func withHint(c check.Check, hint string) check.Check {
	c.Hint = hint
	return c
}
