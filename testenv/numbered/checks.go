package numbered

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/conformance/workload"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/store"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

const (
	// lingerLimit is how long a producer gets to send the messages that it has acknowledged early.
	lingerLimit = 10 * time.Second
	// bestEffortLimit is the timeout of the reference client's best-effort reads and appends.
	bestEffortLimit = 5 * time.Second
	// settleFor is the wait for acknowledgements and duplicates that are in flight.
	settleFor = 2 * time.Second
)

// RequireStored reads the topic back, and checks that each acknowledged message of [Topic.Send] and [Topic.Next] is
// stored, in order, and no more often than the [Spec] allows. Without ExactlyOnce, a duplicate is only a warning on
// Pulsar and RocketMQ, where a retry may store a message twice. Before the read, a producer that is still sending must
// get a new acknowledgement within 45 seconds. A message that is stored up to ten seconds after its acknowledgement
// causes a warning, unless [Spec.OnlyQueues] is set.
// To find the end of the topic, each read appends a message to each partition.
//
// A message of Next that is neither stored nor reported within 45 seconds causes a warning if later ones are acknowledged.
// If a fault is active, or may have ended the producer, the result only counts it.
//
// On a compacted Kafka topic, a message may be missing if only later messages with its key or a tombstone remain, and
// its partition lacks an offset for it. The result counts such messages.
func (t *Topic) RequireStored() {
	t.report.T.Helper()
	t.rejectExcess()
	t.checked = true
	defer t.coverProducer()
	t.requireNewAcknowledgement()
	topic := t.appendAndRead(t.messages.Read)
	if topic == nil {
		return
	}
	acknowledged := check.Query(topic, func(v *check.View) (n int) {
		for id := range v.All().IDs() {
			if v.IsDue(id) && v.Record(id).Caller != history.Reference {
				n++
			}
		}
		return n
	})
	if acknowledged == 0 && !hooks.Of(t.env).Judge.HasFailures() {
		hooks.Of(t.env).Reject("no message of %q was acknowledged, so there is nothing to check: send with Send or Next", t.Name)
	}
	t.env.RecordCount("acknowledged", acknowledged)
	defer t.takeWitness()()
	topic, late := t.awaitLateMessages(topic)
	t.rejectUnknownStored(topic)
	if t.judgeLoss(topic, acknowledged) && len(late) > 0 && !t.spec.OnlyQueues {
		early := check.TopicNoLoss.At(check.Advisory).Saying("a message is stored before it is acknowledged")
		early.Symptom = evidence.Violation
		early.Hint = "if the producer only queues a message, use Next in place of Send, and call done with the broker's result; " +
			"if it reports no result, set OnlyQueues in the topic's Spec"
		t.report.Conclude(early, check.Listing("acknowledged early, and stored only later", t.report.WithNames(late)))
	}
	t.judgeWith(topic, t.noDuplicates(), t.signsOfRepeatedSends)
	t.judgeStoredOrder(topic)
	t.judgeUnreported(topic)
}

func (t *Topic) noDuplicates() check.Check {
	c := check.TopicNoDuplicates
	switch {
	case !t.backend.deduplicates && !t.spec.ExactlyOnce:
		return withHint(c.At(check.Advisory), "set ExactlyOnce in the topic's Spec to fail the case, or Repeats to accept them")
	case slices.Contains(hooks.Of(t.env).Leases.Observed().Values(observed.Idempotence), "off"):
		return withHint(c, "make the producer idempotent, and leave retries to it")
	}
	return withHint(c, "") // The default hint is for conformance suites, and names a field that a case does not have.
}

// awaitLateMessages rereads the topic while acknowledged messages are missing. They may still be in the producer's
// buffer, or the read may have overlapped a compaction and seen only a part of its work. It returns the latest read,
// and the messages in it that the first read lacked. Messages acknowledged since the first read are not required.
func (t *Topic) awaitLateMessages(first *check.Topic) (*check.Topic, []check.Violation) {
	t.report.T.Helper()
	missing := first.Evaluate(check.TopicNoLoss).Violations
	if len(missing) == 0 {
		return first, nil
	}
	latest := first
	deadline := time.Now().Add(hooks.Of(t.env).Settings.Scaled(t.lingerLimit()))
	for {
		t.markCompacted()
		if len(latest.Evaluate(check.TopicNoLoss).Violations) == 0 || time.Now().After(deadline) {
			break
		}
		poll.Sleep(t.env.Context(), time.Second)
		if read := t.appendAndRead(t.messages.Peek); read != nil {
			latest = check.Peek(t.history, first.Read.AsOf, read.Read.Partitions)
		}
	}
	late := slices.DeleteFunc(missing, func(m check.Violation) bool { return latest.Copies(m.ID) == 0 })
	return check.Record(t.history, first.Read.AsOf, latest.Read.Partitions), late
}

// judgeLoss checks that the acknowledged messages are stored, and reports whether they are.
func (t *Topic) judgeLoss(topic *check.Topic, acknowledged int) bool {
	t.report.T.Helper()
	result := topic.Evaluate(check.TopicNoLoss)
	if len(result.Violations) == 0 {
		t.countUnstored(topic)
		return t.report.ConcludeWithResult(check.TopicNoLoss, &result, nil)
	}
	err := t.considerUnstored(result.Violations, t.report.Describe(result))
	if gone := t.onceStored(topic, result.Violations); len(gone) > 0 {
		err = judge.Unexplained(t.causeOfRemoval(), t.explainRemoved(topic, len(result.Violations), gone, err))
	}
	err = judge.WithSigns(t.signsOfLostSends(acknowledged, len(result.Violations)), err)
	return t.report.ConcludeWithResult(check.TopicNoLoss, &result, err)
}

// RequireHandled waits until [Topic.Handled] has seen every stored message, including a new one in each partition, and
// fails if that takes longer than the budget. It repeats the wait with new messages about two seconds later, or after
// [Spec.WatchFor], because one success is not a recovery. Then it checks order and duplicates against the [Spec], and that
// the group's position has never moved back. A group that committed before the fault must commit again, and with
// [testenv.Case.NoFault] a group must commit what it has handled. The messages that the consumer moves past meanwhile are
// required too. If the latest fault has not affected the client yet, RequireHandled first waits up to ten seconds for that.
//
// A message that was stored, and has left the topic unhandled, is lost. That does not hold for the messages that
// [testenv.Kafka.ExpireRecords], [testenv.Kafka.ElectUnclean] or [testenv.Kafka.DeleteTopic] has removed. Nor is a
// message required that compaction has replaced before the consumer fetched it. The result counts all such messages.
//
// The new messages come from the reference client, so they have only the headers of [Spec.Headers]. If the consumer passes
// over them, and handles all that the case has sent itself, the case ends with the verdict environment.
//
// If an active fault prevents writes, only the backlog that [Topic.Append] left before that fault is required.
func (t *Topic) RequireHandled(budget time.Duration) {
	t.report.T.Helper()
	t.rejectExcess()
	t.checked = true
	owners := hooks.Of(t.env)
	if budget <= 0 {
		owners.Reject("RequireHandled(%v): the budget must be positive", budget)
	}
	owners.Judge.AwaitMeeting()
	met := time.Now()
	topic := t.readForConsumer()
	took, complete := t.awaitHandled(topic, budget)
	if complete {
		limit := owners.Settings.Scaled(budget)
		owners.Judge.RecordRecovery(judge.Reading{Claim: check.ConsumerComplete.Text, At: time.Now(), Counted: took, Limit: limit})
		topic = t.watchConsumer(topic, budget)
	}
	if topic == nil {
		return
	}
	defer t.takeWitness()()
	defer t.coverConsumer(topic)
	t.judgePhantoms(topic)
	topic = t.restoreHandled(topic)
	t.countUnplaced(topic)
	t.judgeDuplicates(topic)
	t.judgeHandledOrder(topic)
	// During a fault that is yet to be healed, a later call or the end of the case checks the commits.
	if !owners.Faults.AwaitsHealing() || t.isReadOnly() {
		t.requireCommits(met, owners.Settings.Scaled(budget))
	}
	t.judgeAcknowledgements(topic, owners.Settings.Scaled(budget))
	t.judgeLaterMessages(topic, budget)
}

// judgeLaterMessages checks what the consumer has done with the messages that followed a read, since the waits for commits
// and acknowledgements can be long. A message that it has moved past may only be waiting for a worker or be compacted, so
// the usual check decides on a new read.
func (t *Topic) judgeLaterMessages(judged *check.Topic, budget time.Duration) {
	t.report.T.Helper()
	if hooks.Of(t.env).Judge.HasFailures() || t.isReadOnly() {
		return
	}
	later := check.Query(judged, func(v *check.View) []check.Violation {
		return v.WhereSent(func(id history.ID) bool { return v.Copies(id) == 0 && !v.IsDue(id) })
	})
	topic := judged
	if len(later) > 0 {
		topic = t.readNow()
	}
	if topic == nil {
		return
	}
	passed := t.findPassed(topic, later)
	isHandled := func() bool { return len(t.unhandledOf(passed)) == 0 }
	t.await(settleFor, isHandled)
	if !isHandled() {
		topic = t.requireNewRead(budget)
	}
	if topic == nil || topic == judged {
		return
	}
	t.judgePhantoms(topic)
	t.judgeHandledOrder(t.restoreHandled(topic))
}

// findPassed returns those of the messages that are unhandled, although the group's position or the handler is beyond them.
func (t *Topic) findPassed(topic *check.Topic, messages []check.Violation) []check.Violation {
	ctx, cancel := context.WithTimeout(t.env.Context(), hooks.Of(t.env).Settings.Scaled(readLimit))
	defer cancel()
	// The commit that has ended a wait may be newer than the latest reading. If this fails, that reading has to do.
	_ = t.group.Update(ctx)
	reached := make([]int64, len(topic.Read.Partitions))
	copy(reached, t.group.Position())
	locations := check.Query(topic, func(v *check.View) map[history.ID]*location {
		found := map[history.ID]*location{}
		for p := range v.Deliverable() {
			if isUnhandled(p) {
				found[p.ID] = &location{p.Partition, p.Offset}
			} else {
				reached[p.Partition] = max(reached[p.Partition], p.Offset+1)
			}
		}
		return found
	})
	return seq.Filter(t.unhandledOf(messages), func(m check.Violation) bool {
		at := cmp.Or(locations[m.ID], t.pace.locationOf(m.ID)) // The message may have left the topic.
		return at != nil && at.offset < reached[at.partition]
	})
}

// watchConsumer checks that a consumer which has handled all messages of topic handles later ones too. It returns the
// latest read, or nil if that has failed.
func (t *Topic) watchConsumer(topic *check.Topic, budget time.Duration) *check.Topic {
	t.report.T.Helper()
	if t.isReadOnly() {
		poll.Sleep(t.env.Context(), t.spec.WatchFor)
		t.countUnhandled(topic)
		return topic
	}
	t.feedFor(t.spec.WatchFor)
	t.group.settledAt = time.Now().Add(settleFor)
	t.awaitCommits(handledUpTo(topic))
	return t.requireNewRead(budget)
}

// requireNewRead checks that the consumer handles all messages of a new read. It returns that read, or nil if it has failed.
func (t *Topic) requireNewRead(budget time.Duration) *check.Topic {
	t.report.T.Helper()
	topic := t.appendAndRead(t.messages.Read)
	if _, complete := t.awaitHandled(topic, budget); complete {
		t.countUnhandled(topic)
	}
	return topic
}

// readForConsumer returns the messages that the consumer has to handle. If an active fault prevents writes, those are
// the messages from before that fault.
func (t *Topic) readForConsumer() *check.Topic {
	t.report.T.Helper()
	owners := hooks.Of(t.env)
	faults := owners.Faults.All()
	i := slices.IndexFunc(faults, func(f *lifecycle.Injection) bool { return f.IsActive() && f.OfBroker })
	t.preventsWrites = nil
	if i < 0 {
		return t.appendAndRead(t.messages.Read)
	}
	limit := bestEffortLimit
	if t.backend.failsOver && (faults[i].SparesNodes || !faults[i].HitsNodes) {
		limit = check.ConsumerLimit
	}
	t.noteWrite("appends a message to each partition of %q, to see whether the fault prevents writes")
	wait := poll.Options{Budget: owners.Settings.Scaled(limit), Every: time.Second}
	_, err := poll.Until(t.env.Context(), wait, func(ctx context.Context) error {
		_, err := t.messages.AppendToAll(ctx, 1)
		return err
	})
	if err == nil || t.env.Context().Err() != nil {
		return t.appendAndRead(t.messages.Read)
	}
	t.preventsWrites = faults[i]
	if t.backlogErr != nil {
		defer owners.Judge.WithWitness("", nil)()
		t.report.Conclude(check.ReferenceWorks, evidence.OfHarness(fmt.Errorf("read the backlog before the fault: %w", t.backlogErr)))
		return nil
	}
	if t.backlog == nil {
		owners.Reject("the active fault %q prevents writes to %q, and the consumer had no backlog: "+
			"heal the fault before RequireHandled, or call Append before the fault; %v", faults[i].Name, t.Name, err)
	}
	t.env.Note("%s: that prevents writes, so only the messages from before the fault are required", faults[i].Name)
	return check.Record(t.history, 0, t.backlog.Read.Partitions)
}

// noteUnwritten says in the result if the case's last RequireHandled could give the consumer no new message.
func (t *Topic) noteUnwritten() {
	t.report.T.Helper()
	if t.preventsWrites != nil {
		hooks.Of(t.env).Judge.NotChecked(check.ConsumerResumes.ID, "the active fault prevents writes")
	}
}

// isReadOnly reports whether the fault that prevented the reference client's writes is still active.
func (t *Topic) isReadOnly() bool { return t.preventsWrites != nil && t.preventsWrites.IsActive() }

// awaitHandled checks that all messages of topic are handled within the budget. It returns false if topic is nil.
func (t *Topic) awaitHandled(topic *check.Topic, budget time.Duration) (took time.Duration, complete bool) {
	t.report.T.Helper()
	if topic == nil {
		return 0, false
	}
	removed := t.findRemoved(topic) // The consumer may have fetched them in time.
	limit := hooks.Of(t.env).Settings.Scaled(budget)
	took = t.awaitNone(topic, limit, func() []check.Violation {
		return append(t.unhandledOf(removed), topic.Evaluate(check.ConsumerComplete).Violations...)
	})
	result := topic.Evaluate(check.ConsumerComplete)
	unhandled := append(t.unhandledOf(removed), result.Violations...)
	if len(unhandled) == 0 {
		return took, t.report.ConcludeWithResult(check.ConsumerComplete, &result, nil)
	}
	if !history.Query(t.history, hasDeliveries) {
		t.rejectUnknownHandled(topic)
	}
	return took, t.reportUnhandled(topic, result, unhandled, limit)
}

// awaitNone waits until no message is unhandled or the limit has passed, and returns how long that took. Meanwhile it
// excuses the messages that compaction removes.
func (t *Topic) awaitNone(topic *check.Topic, limit time.Duration, unhandled func() []check.Violation) time.Duration {
	t.report.T.Helper()
	isComplete := func() bool { return len(unhandled()) == 0 }
	began := time.Now()
	if !t.isCompactable() && t.backend.kind != onPulsar {
		t.await(limit, isComplete)
		return min(limit, time.Since(began))
	}
	for left := limit; left > 0 && !isComplete() && t.env.Context().Err() == nil; left = limit - time.Since(began) {
		t.await(min(left, time.Second), isComplete)
		t.releaseCompacted(topic, unhandled())
	}
	return min(limit, time.Since(began))
}

// reportUnhandled fails the case, and reports whether the check has passed nevertheless. result has the unhandled messages
// that topic contains, and unhandled also has those that had been removed before that read.
func (t *Topic) reportUnhandled(topic *check.Topic, result check.Result, unhandled []check.Violation, limit time.Duration) bool {
	t.report.T.Helper()
	c := check.ConsumerComplete
	slices.SortFunc(unhandled, func(a, b check.Violation) int { return cmp.Compare(a.ID, b.ID) })
	t.rejectUnseenMode(topic, unhandled)
	latest := t.reread(topic)
	gone := slices.DeleteFunc(slices.Clone(unhandled), func(m check.Violation) bool { return latest.Copies(m.ID) > 0 })
	listed := check.Listing(c.Heading, t.report.WithNames(unhandled))
	err := t.considerUndelivered(unhandled, fmt.Errorf("after %v, %w", limit, listed))
	err = t.explainRemoved(latest, len(unhandled), gone, err)
	if owed := t.stillOwed(latest, unhandled); len(owed) > 0 {
		c, err = t.explainUnhandled(c, check.Result{Violations: slices.Concat(gone, owed)}, err)
		defer t.takeWitness()()
	} else {
		c.Symptom = evidence.Loss
		err = judge.WithSigns(t.signsOfRemoval(gone), err)
		defer hooks.Of(t.env).Judge.WithWitness("", nil)()
	}
	return t.report.ConcludeWithResult(t.considerFormat(c, latest, unhandled, err), &result, err)
}

// prepareForFault ensures that the consumer is running, and records which messages must not be redelivered. It appends
// nothing, because a bug may need a quiet topic or an old commit.
func (t *Topic) prepareForFault() {
	t.report.T.Helper()
	defer t.pace.freezeBatchSize()
	defer func() { t.issuedAtFault = history.ID(t.history.Len()) }()
	t.prepareProducer()
	t.checkSentValues()
	if t.feeding {
		t.awaitConsumer()
	}
	if !history.Query(t.history, hasDeliveries) && !history.Query(t.history, hasUnknownValues) {
		return
	}
	topic := t.readNow()
	if topic == nil {
		return
	}
	t.rejectUnknownHandled(topic)
	t.noteSubscriptionType()
	if t.feeding {
		t.excuseMessagesBeforeStart(topic)
	}
	if t.spec.Repeats && (t.appended || !t.feeding) {
		return
	}
	floor := handledUpTo(topic)
	t.env.Note("the fault waits for the consumer to commit what it has handled")
	t.awaitCommits(floor)
	t.positionAtFault = t.group.Position()
	t.history.Append(history.Event{Kind: history.Floor, Offsets: floor})
}

func (t *Topic) noteFault() {
	owners := hooks.Of(t.env)
	if history.Query(t.history, hasDeliveries) {
		t.noteIfShared(t.env.Context())
		if !t.backend.hidesDelivered() {
			owners.Judge.SkipGroup(t.Group)
		}
	}
	if t.appended && !owners.Faults.AnyActive() {
		asOf := t.history.Now()
		topic, err := t.readWithoutAppending(bestEffortLimit)
		if err == nil && len(owners.Faults.All()) == 0 {
			t.removals.beforeFault = topic.Census
			t.removals.beforeFaultAsOf = asOf
		}
		t.backlog = nil
		t.backlogErr = err
		if err == nil && countStored(topic, isUnhandled) > 0 {
			t.backlog = topic
		}
	}
	t.noteArrears()
	t.group.NoteFault()
}

// countStored returns how many stored messages meet a condition. Unlike a rule, it does not describe each of them.
func countStored(topic *check.Topic, meets func(check.Placed) bool) int {
	return check.Query(topic, func(v *check.View) (n int) {
		for p := range v.Deliverable() {
			if meets(p) {
				n++
			}
		}
		return n
	})
}

func isUnhandled(p check.Placed) bool { return p.Handled == 0 }

func hasDeliveries(s *history.State) bool {
	for id := range s.All().IDs() {
		if len(s.Record(id).Deliveries) > 0 {
			return true
		}
	}
	return false
}

// excuseMessagesBeforeStart allows a consumer to begin at the end of each partition, as many do by default. It
// warns if the consumer has then missed a backlog, which the case has probably appended for it.
func (t *Topic) excuseMessagesBeforeStart(topic *check.Topic) {
	t.report.T.Helper()
	if t.readsCompacted() {
		t.release(check.ConsumerComplete, byView, t.findLeftOut(topic))
	}
	started := map[int]bool{}
	missed := idsOf(check.Query(topic, func(v *check.View) []check.Violation {
		return v.Where(func(p check.Placed) bool {
			started[p.Partition] = started[p.Partition] || len(p.Deliveries) > 0
			return !started[p.Partition] && isUnhandled(p)
		})
	}))
	t.release(check.ConsumerStarts, beforeStart, missed)
	ofBacklog := seq.Count(missed, func(id history.ID) bool { return t.appended && id > t.beforeBacklog })
	if ofBacklog > 0 {
		c := check.ConsumerStarts.At(check.Advisory).Saying("the consumer begins with the backlog of Append")
		c.Symptom = evidence.Violation
		c.Hint = "to require these messages, leave out Feed"
		err := fmt.Errorf("it has begun after %s, which the case therefore does not require", evidence.Plural(ofBacklog, "message"))
		t.report.Conclude(c, judge.Unexplained("with Feed, a consumer may begin at the end of the topic", err))
	}
}

// handledUpTo returns the offset in each partition below which all messages are handled.
func handledUpTo(topic *check.Topic) []int64 {
	return check.Query(topic, func(v *check.View) []int64 {
		offsets := make([]int64, len(v.Read.Partitions))
		ended := map[int]bool{}
		for p := range v.Deliverable() {
			switch {
			case ended[p.Partition]:
			case p.Handled == 0:
				// The messages of a Pulsar batch share an offset.
				offsets[p.Partition] = min(offsets[p.Partition], p.Offset)
				ended[p.Partition] = true
			default:
				offsets[p.Partition] = p.Offset + 1
			}
		}
		return offsets
	})
}

// awaitCommits gives the consumer time to commit up to these offsets. A timeout is not a failure.
func (t *Topic) awaitCommits(offsets []int64) {
	poll.Sleep(t.env.Context(), settleFor)
	t.await(hooks.Of(t.env).Settings.Scaled(judge.CommitLimit)-settleFor, func() bool { return t.group.Reaches(offsets) })
}

// await returns when a condition holds or the limit has passed. A timeout is not a failure.
func (t *Topic) await(limit time.Duration, holds func() bool) {
	t.report.T.Helper()
	isOver := poll.That("not yet", func() bool { return t.limit.isExceeded() || holds() })
	_, _ = poll.Until(t.env.Context(), poll.Options{Budget: limit, Every: workload.PollInterval}, isOver)
	t.rejectExcess()
}

// noteWrite puts into the timeline what the reference client does to the topic. The format takes the topic's name.
func (t *Topic) noteWrite(format string) {
	t.report.T.Helper()
	t.env.Note("the reference client "+format, t.Name)
}

// appendAndRead is readBack for a read that first appends a message to each partition.
func (t *Topic) appendAndRead(read func(context.Context) (*check.Topic, error)) *check.Topic {
	t.report.T.Helper()
	t.noteWrite("appends a message to each partition of %q, and reads up to it")
	return t.readBack(read)
}

// readBack retries read until it succeeds. It returns nil if the reference client has failed and the case continues.
func (t *Topic) readBack(read func(context.Context) (*check.Topic, error)) *check.Topic {
	t.report.T.Helper()
	var topic atomic.Pointer[check.Topic]
	t.withReference(func(ctx context.Context) error {
		result, err := read(ctx)
		topic.Store(result)
		return err
	})
	t.rejectExcess()
	return topic.Load()
}

// readWithoutAppending reads all partitions. It may miss the latest messages, so its result marks no message as required.
func (t *Topic) readWithoutAppending(limit time.Duration) (*check.Topic, error) {
	partitions := make([][]history.Stored, t.messages.Partitions())
	shared := history.SharedTexts{}
	for p := range partitions {
		ctx, cancel := context.WithTimeout(t.env.Context(), hooks.Of(t.env).Settings.Scaled(limit))
		err := t.backend.store.Scan(ctx, p, "", func(r store.Record) {
			record := t.history.Stored(r.Offset, r.Value)
			if t.spec.Keys > 0 && record.ID != 0 {
				record = shared.Add(record, history.Texts{OrderKey: t.keyOfID(record.ID)})
			}
			partitions[p] = append(partitions[p], record)
		})
		cancel()
		if err != nil {
			return nil, fmt.Errorf("read partition %d of %q: %w", p, t.Name, err)
		}
		t.history.Promises().Sort(partitions[p])
	}
	return check.Peek(t.history, 0, partitions), nil
}

// readNow is readBack for a read that appends nothing.
func (t *Topic) readNow() *check.Topic {
	t.report.T.Helper()
	return t.readBack(func(context.Context) (*check.Topic, error) { return t.readWithoutAppending(check.ConsumerLimit) })
}

// reread returns a new read without appending, or the earlier one if that fails.
func (t *Topic) reread(earlier *check.Topic) *check.Topic {
	topic, _ := t.readWithoutAppending(bestEffortLimit)
	return cmp.Or(topic, earlier)
}

// withReference retries a step of the reference client until it succeeds. A failure says nothing about the client under
// test.
func (t *Topic) withReference(step func(context.Context) error) {
	t.report.T.Helper()
	limit := poll.Options{Budget: hooks.Of(t.env).Settings.Scaled(check.ConsumerLimit), Every: workload.PollInterval}
	if _, err := poll.Until(t.env.Context(), limit, step); err != nil {
		defer hooks.Of(t.env).Judge.WithWitness("", nil)()
		t.report.Conclude(check.ReferenceWorks, evidence.OfHarness(err))
	}
}

// takeWitness makes the reference client the witness until restore is called. Its failure blames the broker, but its
// success says nothing about the client under test. While a fault prevents writes, there is no witness.
func (t *Topic) takeWitness() (restore func()) {
	if t.isReadOnly() {
		return hooks.Of(t.env).Judge.WithWitness("", nil)
	}
	return hooks.Of(t.env).Judge.WithWitness("the reference client writes and reads every partition", func(ctx context.Context) error {
		hooks.Of(t.env).Record.Timeline().Add("note",
			"the reference client appends a message to each partition of %q, to see whether the broker works", t.Name)
		if _, err := t.messages.Peek(ctx); err != nil {
			return err
		}
		_, err := t.Committed(ctx)
		return err
	})
}

func withHint(c check.Check, hint string) check.Check {
	c.Hint = hint
	return c
}
