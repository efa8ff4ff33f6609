package numbered

import (
	"cmp"
	"context"
	"fmt"
	"net/http/httptrace"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// The functions in this file join the checks to [Topic.ReadResults]. They do nothing for a topic whose handler calls Handled.

// requireResults brings the history up to date before a check, and ends the case if the results cannot be read.
func (t *Topic) requireResults() {
	t.report.T.Helper()
	err := t.results.catchUp(t.env.Context())
	t.rejectResultMistakes()
	if err == nil {
		return
	}
	t.owners.EndIf(t.owners.Judge.RequireRunningService()) // It may have exited before it has created its table.
	t.owners.Reject("%v", err)
}

// reviewResults is like requireResults where no check depends on the read, so the source may still be unavailable. It does
// not read during a fault, which could make the read hang and so delay the next fault.
func (t *Topic) reviewResults() {
	t.report.T.Helper()
	if t.results.isDeclared() && !t.owners.Faults.AnyActive() {
		_ = t.results.readNow(t.env.Context()) // The error is kept for the checks.
	}
	t.rejectResultMistakes()
}

func (t *Topic) rejectResultMistakes() {
	t.report.T.Helper()
	if err := t.results.findMistake(); err != nil {
		t.owners.Reject("%v", err)
	}
}

// awaitResults records the results so far, so that none of them counts as one of the period that begins next. Any goroutine may call it.
func (t *Topic) awaitResults() {
	if t.results.isDeclared() && t.history.Query(hasDeliveries) {
		_ = t.results.catchUp(t.env.Context()) // The next check reports a source that keeps failing.
	}
}

// findMistake returns what the case has to correct, or nil. It is for the test's goroutine.
func (r *results) findMistake() error {
	for address := range r.dialed.all.Range {
		if name := r.topic.owners.Leases.DependencyAt(address.(string)); name != "" {
			return fmt.Errorf("%s reads the results of %q through the link to %s, whose faults are meant for the service: "+
				"connect it to the server's own address", r.source.name, r.topic.Name, name)
		}
	}
	_, final := r.errors()
	return final
}

// describeObstacle describes a problem of the results that may keep a fault from taking effect, or returns "".
func (r *results) describeObstacle() string {
	latest, _ := r.errors()
	if err := cmp.Or(r.findMistake(), latest); err != nil {
		return err.Error()
	}
	return ""
}

// dialedAddresses has the addresses to which the user's function has connected. It is safe for concurrent use.
type dialedAddresses struct{ all sync.Map }

// watch returns a context that records each address for which it is passed to a [net.Dialer], whatever the protocol. A pool may
// have connected earlier, but it connects again once a fault has closed its connections.
func (d *dialedAddresses) watch(ctx context.Context) context.Context {
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{ConnectStart: func(_, address string) { d.all.Store(address, nil) }})
}

// errNoResult returns the error of a wait for the first result of a partition.
func (r *results) errNoResult(partition int) error {
	latest, final := r.errors()
	if final != nil {
		return poll.Stop(final)
	}
	advice := seq.Join("; ", r.source.emptyAdvice, formatAdvice)
	if old := r.list.countOld(); old > 0 {
		advice = fmt.Sprintf("if it stores each value only once, delete the %d that precede the case; %s", old, advice)
	}
	return cmp.Or(latest, fmt.Errorf("%s has no result for partition %d: start a consumer of %q that stores its results there; %s",
		r.source.name, partition, r.topic.Name, advice))
}

// reporter begins a sentence about a value that the topic has got, as in "Handled has got 17".
func (t *Topic) reporter() string {
	if t.results.isDeclared() {
		return t.results.source.name + " has"
	}
	return "Handled has got"
}

// valueAdvice says what to do about a reported value that is no message.
func (t *Topic) valueAdvice() string {
	if t.results.isDeclared() {
		return cmp.Or(t.results.source.advice, "read only the values or the numbers of this topic's messages, or "+t.decodingAdvice())
	}
	return "pass Handled the value of a message of this topic, or " + t.decodingAdvice()
}

// considerResults adds to the error about unhandled messages that their results have disappeared. It ends the case if an
// old value may hide the result of one of them.
func (t *Topic) considerResults(unhandled []check.Violation, err error) error {
	t.report.T.Helper()
	gone, hidden := t.results.list.classify(unhandled)
	if hidden != 0 {
		t.owners.Reject("%s had #%d before the case, and has no further copy, so the run cannot show whether the consumer has stored it: "+
			"delete the results of earlier runs before ReadResults", t.results.source.name, hidden)
	}
	if gone > 0 {
		return fmt.Errorf("%w; %s had %d of them earlier, so they were rolled back, overwritten or deleted",
			err, t.results.source.name, gone)
	}
	return err
}

// noteListOrder records that a list of results does not show the order in which they were stored, if that is so.
func (t *Topic) noteListOrder(topic *check.Topic) {
	t.report.T.Helper()
	if t.results.source.list == nil || t.results.list.showsOrder(topic) {
		return
	}
	t.history.Append(history.Event{Kind: history.Shuffled})
	if len(topic.Glance(check.ConsumerOrder).Violations) == 0 {
		t.owners.Judge.LeftOut(check.ConsumerOrder.ID, t.results.source.name+" does not list the results in the order in which "+
			"they were stored, so a brief reordering does not show; order them by a growing ID, or set AnyOrder")
	}
}
