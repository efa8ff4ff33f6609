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
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// The functions in this file join the checks to [Topic.ReadResults]. They do nothing for a topic whose handler calls Handled.

// requireResults brings the history up to date before a check, and ends the case if the results cannot be read.
func (r *results) requireResults() {
	r.report.T.Helper()
	err := r.catchUp(r.env.Context())
	r.rejectResultMistakes()
	if err == nil {
		return
	}
	r.owners.EndIf(r.owners.Judge.RequireRunningService()) // It may have exited before it has created its table.
	r.owners.Reject("%v", err)
}

// reviewResults is like requireResults where no check depends on the read, so the source may still be unavailable. It does
// not read during a fault, which could make the read hang and so delay the next fault.
func (r *results) reviewResults() {
	r.report.T.Helper()
	if r.isDeclared() && !r.owners.Faults.AnyActive() {
		_ = r.readNow(r.env.Context()) // The error is kept for the checks.
	}
	r.rejectResultMistakes()
}

func (r *results) rejectResultMistakes() {
	r.report.T.Helper()
	if err := r.findMistake(); err != nil {
		r.owners.Reject("%v", err)
	}
}

// awaitResults records the results so far, so that none of them counts as one of the period that begins next. Any goroutine may call it.
func (r *results) awaitResults() {
	if r.isDeclared() && r.history.Query(hasDeliveries) {
		_ = r.catchUp(r.env.Context()) // The next check reports a source that keeps failing.
	}
}

// findMistake returns what the case has to correct, or nil. It is for the test's goroutine.
func (r *results) findMistake() error {
	for address := range r.dialed.all.Range {
		if name := r.owners.Leases.DependencyAt(address.(string)); name != "" {
			return fmt.Errorf("%s reads the results of %q through the link to %s, whose faults are meant for the service: "+
				"connect it to the server's own address", r.source.name, r.name, name)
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

// errNoResult returns the error of a wait for the first result of a partition. work is that of [base.describeWork].
func (r *results) errNoResult(partition int, work string) error {
	latest, final := r.errors()
	if mistake := cmp.Or(final, r.list.errOldMessage(r)); mistake != nil {
		return poll.Stop(mistake)
	}
	advice := seq.Join("; ", r.source.emptyAdvice, formatAdvice)
	if latest == nil && work != "" {
		return fmt.Errorf("%s has no result for partition %d, although %s: check where it stores its results; %s",
			r.source.name, partition, work, advice)
	}
	return cmp.Or(latest, fmt.Errorf("%s has no result for partition %d: start a consumer of %q that stores its results there; %s",
		r.source.name, partition, r.name, advice))
}

// reporter begins a sentence about a value that the topic has got, as in "Handled has got 17".
func (r *results) reporter() string {
	if r.isDeclared() {
		return r.source.name + " has"
	}
	return "Handled has got"
}

// valueAdvice says what to do about a reported value that is no message.
func (r *results) valueAdvice() string {
	if r.isDeclared() {
		return cmp.Or(r.source.advice, "read only the values or the numbers of this topic's messages, or "+r.decodingAdvice())
	}
	return "pass Handled the value of a message of this topic, or " + r.decodingAdvice()
}

// considerResults adds to the error about unhandled messages that their results have disappeared. It ends the case if an
// old value may hide the result of one of them.
func (r *results) considerResults(unhandled []check.Violation, err error) error {
	r.report.T.Helper()
	if hidden := r.list.errOldMessage(r); hidden != nil {
		r.owners.Reject("%v", hidden)
	}
	if gone := r.list.countGone(r, unhandled); gone > 0 {
		return fmt.Errorf("%w; %s had %d of them earlier, so they were rolled back, overwritten or deleted",
			err, r.source.name, gone)
	}
	return r.considerIgnored(unhandled, err)
}

// considerIgnored adds to the error about unhandled messages that a line names one of them. It ends the case if each of them
// has a line that may be another form of a result.
func (r *results) considerIgnored(unhandled []check.Violation, err error) error {
	r.report.T.Helper()
	if r.source.describeIgnored == nil {
		return err
	}
	first, isCertain := "", false
	for _, m := range unhandled {
		text, isLog := r.source.describeIgnored(m.ID)
		first = cmp.Or(first, text)
		isCertain = isCertain || text == "" || isLog
	}
	if first == "" {
		return err
	}
	if !isCertain {
		r.owners.Reject("the program may have lost %s: in %s, %s; to get a verdict, %s",
			evidence.Plural(len(unhandled), "message"), r.source.name, first, oneLineAdvice)
	}
	return fmt.Errorf("%w; %s", err, first)
}

// noteListOrder records that a list of results does not show the order in which they were stored, if that is so.
func (r *results) noteListOrder(topic *check.Topic) {
	r.report.T.Helper()
	if r.source.list == nil || r.list.showsOrder(r, topic) {
		return
	}
	r.history.Append(history.Event{Kind: history.Shuffled})
	if topic.Holds(check.ConsumerOrder) {
		r.owners.Judge.LeftOut(check.ConsumerOrder.ID, r.source.name+" does not list the results in the order in which "+
			"they were stored, so a brief reordering does not show; order them by a growing ID, or set AnyOrder")
	}
}
