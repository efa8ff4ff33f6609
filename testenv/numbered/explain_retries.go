package numbered

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// This file follows a message through its retries, for the text and the signs of a failure.

// maxRetryCopies bounds the copies that the line "message" lists.
const maxRetryCopies = 3

// retryCopy is a copy of a message in a topic that the clients write and read.
type retryCopy struct {
	tally.Relay
	offset int64
}

// readRetries returns the copies of the topic's messages in other topics that the clients write and read. It leaves out a
// topic that it cannot read, because the failure has to be reported in any case.
func (ex *explainer) readRetries() map[history.ID][]retryCopy {
	copies := map[history.ID][]retryCopy{}
	ctx, cancel := ex.limited(waits.BestEffort)
	defer cancel()
	for _, partitions := range seq.Group(ex.findRelays(), func(r tally.Relay) string { return r.Topic }) {
		name := partitions[0].Topic
		ex.owners.Record.Timeline().Add("note", "the reference client reads %q, to see which messages were retried there", name)
		var tail store.Tail
		_ = tail.Read(ctx, ex.backend.Sibling(name), partitions[len(partitions)-1].Partition+1, func(partition int, r store.Record) {
			i := slices.IndexFunc(partitions, func(relay tally.Relay) bool { return relay.Partition == partition })
			if id := ex.find(r.Value); id != 0 && i >= 0 && len(copies[id]) < maxRetryCopies {
				copies[id] = append(copies[id], retryCopy{Relay: partitions[i], offset: r.Offset})
			}
		})
		tail.Close()
	}
	return copies
}

// findRelays returns the partitions that may have retries of this topic's messages.
func (ex *explainer) findRelays() []tally.Relay {
	if ex.traits.MovesDeadLetters || len(ex.owners.Leases.All()) > 1 {
		return nil
	}
	counted := ex.owners.Leases.Tally()
	names := []string{ex.name}
	for _, t := range allTopics(ex.owners) {
		names = append(names, t.name, t.DeadLetters)
	}
	return slices.DeleteFunc(counted.Relays(), func(r tally.Relay) bool {
		topic, _, _ := strings.Cut(r.Topic, "-partition-")
		return slices.ContainsFunc(names, func(name string) bool { return topic == name || strings.HasSuffix(topic, "/"+name) })
	})
}

// describeCopy returns a clause of the line "message". stored says where the copy is.
func (ex *explainer) describeCopy(stored string, c retryCopy) string {
	counted := ex.owners.Leases.Tally()
	var delivered time.Time
	var isCommitted bool
	if ex.traits.Fetches {
		d := counted.Demand(c.Group, tally.Partition{Topic: c.Topic, Number: int64(c.Partition)})
		delivered = seq.Find(d.Batches, func(r tally.Run) bool { return r.From <= c.offset && c.offset < r.To }).Began
		isCommitted = d.HasGroup && d.Confirmed > c.offset
	} else {
		m := seq.Find(counted.MessagesOf(c.Source), func(m tally.Message) bool { return m.ID == c.offset && m.Body == nil })
		delivered = m.Delivered
		isCommitted = !m.Acknowledged.IsZero()
	}
	at := evidence.Seconds(delivered.Sub(ex.owners.Record.Timeline().Started()).Milliseconds())
	return stored + seq.When(!delivered.IsZero(), ", and delivered from there at "+at) + seq.When(isCommitted, ", and committed there")
}

// describeCopies returns the clauses about a message's later copies in its own topic, and about those in retry topics.
func (ex *explainer) describeCopies(again []check.Placed, retries []retryCopy) (clauses []string) {
	for _, m := range again[:min(len(again), maxRetryCopies)] {
		own := tally.Relay{Source: ex.backend.Source(m.Partition), Partition: m.Partition}
		if ex.traits.Fetches { // A fetch names the topic apart from its partition.
			own.Topic = ex.name
		}
		stored := fmt.Sprintf("stored again at %s of partition %d", ex.history.Promises().Position(m.Offset), m.Partition)
		clauses = append(clauses, ex.describeCopy(stored, retryCopy{own, m.Offset}))
	}
	for _, c := range retries {
		clauses = append(clauses, ex.describeCopy(fmt.Sprintf("stored in %q too", c.Topic), c))
	}
	return clauses
}

// signsOfRetries returns the sign of a lost message whose retries have ended: the consumer has committed the latest one, and has
// not sent it back.
func (ex *explainer) signsOfRetries(m check.Placed) (s verdict.Signs) {
	pulls := ex.backend.Pulls(m)
	if n := len(pulls); n > 0 && !pulls[n-1].Committed.IsZero() && pulls[n-1].SentBack.IsZero() {
		return unhandled(m)
	}
	return s
}

// stepsOfPulls returns what a remoting consumer of RocketMQ has done with a message.
func (ex *explainer) stepsOfPulls(m check.Placed) (steps []step) {
	for _, p := range ex.backend.Pulls(m) {
		steps = append(steps, step{p.Delivered, "delivered" + seq.When(p.Topic != ex.name, " from the retry topic")})
		switch {
		case !p.SentBack.IsZero():
			steps = append(steps, step{p.SentBack, "sent back for a retry"})
		case !p.Committed.IsZero():
			steps = append(steps, step{p.Committed, "committed in the retry topic"})
		}
	}
	return steps
}

// findRetried returns the first of some messages that the consumer has chosen to retry, and the hint about that. Without one,
// the hint is empty. A message that the broker has delivered again on its own does not count, because a client has to keep the
// order then.
func (ex *explainer) findRetried(f facts, messages []check.Placed) (_ history.ID, hint string) {
	if ex.spec.Ordered {
		return 0, ""
	}
	const advice = ": if a retry may come after later messages, set AnyOrder in the topic's Spec"
	retries := ex.readRetries()
	for _, m := range messages {
		if copies := retries[m.ID]; len(copies) > 0 {
			return m.ID, fmt.Sprintf("#%d has been sent on to %q, which the client reads too%s", m.ID, copies[0].Topic, advice)
		}
		if times := f.dispatched.Of(m).Times; f.traits.Pushes && len(times) > 0 && f.requests.AskedAgain.After(times[0]) {
			return m.ID, fmt.Sprintf("#%d has come again after a request for redelivery, as a Nack causes%s", m.ID, advice)
		}
	}
	return 0, ""
}

// adviseOnSkipped returns the hint for skipped messages that may only be waiting for their retry, or "". The hint cannot hide a
// loss, because each message has to be handled in any order too.
func (ex *explainer) adviseOnSkipped(f facts, skipped []check.Placed, a allowance) string {
	if ex.spec.AnyOrder || ex.spec.Ordered {
		return ""
	}
	if a.isCutShort {
		_, hint := ex.findRetried(f, skipped[:1])
		return hint
	}
	mayBeNacked := func(m check.Placed) bool { return f.dispatched.Of(m).IsOwed && !m.Below(ex.position()) }
	if !f.traits.Pushes || !seq.All(skipped, mayBeNacked) {
		return ""
	}
	return fmt.Sprintf("#%d is not acknowledged, so it can still come again: if the consumer retries it with Nack, "+
		"set AnyOrder in the topic's Spec, and a budget above the delay of that retry", skipped[0].ID)
}

// mayReturn reports whether a message has gone to a retry topic, to its own topic again, or to a file of a program.
func (ex *explainer) mayReturn(m check.Placed) bool {
	if _, isKnown := ex.elsewhere.Load(m.ID); isKnown {
		return true
	}
	ex.excuseDeadLetters()
	isSentBack := func(p tally.Pulled) bool { return !p.SentBack.IsZero() }
	latest, err := ex.readWithoutAppending(waits.BestEffort)
	if err != nil {
		return true
	}
	isSpooled := ex.owners.Programs.HasWritten(ex.began, aim.NumberOf(ex.wireNumber(m.ID)).IsIn)
	has := isSpooled || latest.Copies(m.ID) > 1 ||
		slices.ContainsFunc(ex.backend.Pulls(m), isSentBack) || len(ex.readRetries()[m.ID]) > 0
	if has {
		ex.elsewhere.Store(m.ID, nil)
	}
	return has
}
