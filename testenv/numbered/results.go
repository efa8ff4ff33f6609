package numbered

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// readPauseFactor is how many times as long as a read of the results the pause after it is, so that a large table leaves most of a
// CPU to the service.
const readPauseFactor = 4

// Results is the place in which a consumer stores its work. [FromSQL], [FromFunc], [FromTopic] and [FromOutput]
// return one, for [Topic.ReadResults].
type Results struct {
	// open returns the source for a topic. It runs on the test's goroutine, and its error describes a mistake in the case.
	open func(*Topic) (source, error)
}

// source reads the results of one topic. It has either list or follow, and one goroutine calls that. An error with the mark
// of [poll.Stop] is final. After any other error, the call is repeated.
type source struct {
	// name is for messages, such as "the query".
	name string
	// list returns all values that are stored now.
	list func(context.Context) ([]string, error)
	// follow calls found for each value that was stored before the call, and that no earlier call has passed on. Order is
	// required only among the values of one partition.
	follow func(ctx context.Context, found func(partition int, value string)) error
	// limit and minPause replace [waits.Results] and [waits.AtResults], unless they are zero.
	limit, minPause time.Duration
	// point holds the service's writes before they are stored. It is nil if the source cannot do that.
	point *aim.Point
	// advice says how to get a message's number out of a value. If it is empty, the topic's Spec.Decode has to do that.
	advice string
	// emptyAdvice says what to try if the source has no result at all. It may be empty.
	emptyAdvice string
	// describeIgnored is [lineSorter.describeIgnored] for a source that has a log too, and otherwise nil. Any goroutine may call it.
	describeIgnored func(history.ID) (text string, isLog bool)
}

// ReadResults tells the topic where its consumer stores its work. A message then counts as handled once it is found there, so
// the handler need not call [Topic.Handled], and must not. Call ReadResults once, before the first fault.
//
// A stored value is a message's value, or its number. The topic reads the results about ten times a second, less often if
// they are large, and always before a check fails. It ignores the values that precede the case, and those of other
// numbered topics. A value that is stored twice was handled twice, and a message whose result disappears again is not
// handled.
//
// A read may fail for a time, for example until the service has created its table. If a check needs the results, and no read
// succeeds within 30 seconds, the case ends as inconclusive. Until the first result, that limit is 90 seconds, as
// for the consumer's start.
func (t *Topic) ReadResults(from Results) {
	t.report.T.Helper()
	r := t.results
	switch {
	case from.open == nil:
		t.owners.Reject("ReadResults got an empty Results: pass it the result of a function such as FromSQL")
	case r.isDeclared():
		t.owners.Reject("ReadResults was called twice for %q: name one place, or let the function of FromFunc read both", t.Name)
	case t.results.handlings.Load() > 0:
		t.owners.Reject("%v", r.errBothReport())
	case t.hasFault:
		t.owners.Reject("ReadResults was called after a fault: call it directly after NewTopic")
	}
	var err error
	if r.source, err = from.open(t); err != nil {
		t.owners.Reject("ReadResults of %q: %v", t.Name, err)
	}
	t.env.Note("the results of %q are read from %s", t.Name, r.source.name)
	if r.source.point != nil {
		t.owners.Services.AddOutput(r.source.point)
	}
	t.used.Store(true)
	t.owners.Judge.AddObstacle(r.describeObstacle)
	r.start()
	t.results.reviewResults()
}

// results records in the history what the consumer has handled: the calls of [Topic.Handled], or what the source of
// [Topic.ReadResults] has.
type results struct {
	*base
	stops *stops

	// handlings counts the calls of Handled, or the results.
	handlings atomic.Int64
	// source and requests do not change once declared is set.
	source   source
	declared atomic.Bool
	// requests asks the reading goroutine for a read, and has the channel for its error.
	requests chan chan error
	list     resultList
	dialed   dialedAddresses
	// readAt is the latest event at the beginning of the latest successful read, and isCollecting says that the current read has
	// found a result. Both belong to the reading goroutine.
	readAt       int
	isCollecting bool
	// hasPartitions says that a result was found in another partition than the first.
	hasPartitions atomic.Bool

	mu sync.Mutex
	// latest is the error of the latest read. final is the first error that no later read can correct.
	latest, final error
}

// isDeclared reports whether the case has called [Topic.ReadResults]. Any goroutine may call it.
func (r *results) isDeclared() bool { return r.declared.Load() }

func (r *results) start() {
	r.requests = make(chan chan error)
	r.declared.Store(true)
	first := make(chan struct{})
	r.env.Go(func(ctx context.Context) {
		_ = r.read(ctx) // The error is kept for the checks.
		close(first)
		r.run(ctx)
	})
	select {
	case <-first:
	case <-r.env.Context().Done():
	}
}

// run reads the results until ctx ends. Only this goroutine reads them, which keeps the reads in order.
func (r *results) run(ctx context.Context) {
	minPause := cmp.Or(r.source.minPause, waits.AtResults)
	for pause := minPause; ; {
		done := make(chan error, 1)
		select {
		case <-ctx.Done():
			return
		case done = <-r.requests:
		case <-time.After(pause):
		}
		began := time.Now()
		done <- r.read(ctx)
		pause = min(max(minPause, readPauseFactor*poll.Since(began)), waits.AtLargeResults)
	}
}

// read records what the source has now.
func (r *results) read(ctx context.Context) error {
	if _, final := r.errors(); final != nil {
		return poll.Stop(final)
	}
	var err error
	if r.source.list != nil {
		err = r.readList(ctx)
	} else {
		err = r.readStream(ctx)
	}
	if err != nil {
		err = fmt.Errorf("read the results of %q from %s: %w", r.name, r.source.name, err)
	}
	r.noteError(err)
	return err
}

func (r *results) readLimit() time.Duration {
	return r.scaled(cmp.Or(r.source.limit, time.Duration(waits.Results)))
}

func (r *results) readStream(ctx context.Context) error {
	ctx, cancel := poll.WithTimeout(ctx, r.readLimit())
	defer cancel()
	began := r.history.Now()
	err := r.source.follow(ctx, func(partition int, value string) {
		if partition > 0 {
			r.hasPartitions.Store(true)
		}
		r.record(partition, r.numberIn(value))
	})
	if err == nil {
		r.endRead(began)
	}
	return err
}

// endRead ends a successful read. began is the latest event before it.
func (r *results) endRead(began int) {
	r.readAt = began
	r.isCollecting = false
}

// record records one copy of a result.
func (r *results) record(partition int, number string) {
	if r.isOfOtherTopic(number) {
		return
	}
	if !r.isCollecting {
		r.isCollecting = true
		// The previous read lacked this result, so it was stored after all that was recorded before that read.
		r.history.Append(history.Event{Kind: history.Collected, AsOf: r.readAt})
	}
	r.owners.Judge.NoteResult()
	if r.findExcess(number) == 0 && !r.stops.dropsReport(r.find(number), nil) {
		r.handlings.Add(1)
		r.recordHandled(partition, number)
	}
}

func (r *results) noteError(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.latest = err
	if r.final == nil && poll.IsStopped(err) {
		r.final = err
	}
}

func (r *results) errors() (latest, final error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.latest, r.final
}

// errBothReport returns the error of a case that calls both Handled and ReadResults.
func (r *results) errBothReport() error {
	return fmt.Errorf("the case calls both Handled and ReadResults for %q, so each message would count twice: "+
		"remove one of them", r.name)
}

// readNow waits for one read that begins after the call.
func (r *results) readNow(ctx context.Context) error {
	done := make(chan error, 1)
	select {
	case r.requests <- done:
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-r.env.Context().Done():
		return poll.Stop(context.Cause(r.env.Context()))
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// catchUp returns once the history has all results that were stored before the call. It repeats a failed read until ctx ends,
// and for at most [results.toleratedOutage]. It does nothing unless results are declared. Any goroutine may call it.
func (r *results) catchUp(ctx context.Context) error {
	if !r.isDeclared() {
		return nil
	}
	ctx, cancel := poll.WithTimeout(ctx, r.toleratedOutage())
	defer cancel()
	for {
		err := r.readNow(ctx)
		if err == nil || poll.IsStopped(err) || r.owners.Judge.HasProgramFailed() {
			return err
		}
		if !poll.Sleep(ctx, waits.AtResults) {
			return r.explainTimeout()
		}
	}
}

// toleratedOutage returns how long the reads may keep failing. A service that is still starting may have to create its table.
func (r *results) toleratedOutage() time.Duration {
	if r.handlings.Load() == 0 {
		return r.scaled(check.ServiceStarts.Limit)
	}
	return r.scaled(check.UsualLimit)
}

// explainTimeout returns why no read has succeeded in time.
func (r *results) explainTimeout() error {
	if latest, _ := r.errors(); latest != nil {
		return latest
	}
	return fmt.Errorf("read the results of %q from %s: %w", r.name, r.source.name, errNoResponse)
}

var errNoResponse = errors.New("the read has not returned in time")

func (r *results) beginSteadyPeriod() {
	r.awaitResults()
	r.history.Append(history.Event{Kind: history.Steady, AsOf: r.history.Now()})
}

// recordHandled records that the message with a number was handled, and returns it, or zero if nobody sent it. partition is
// that of an output topic, and otherwise zero.
func (r *results) recordHandled(partition int, number string) history.ID {
	id, _ := r.history.Deliver(partition, number)
	if id != 0 {
		r.history.Append(history.Event{Kind: history.Handled, Actor: partition, Span: history.One(id)})
		r.pace.noteHandled(id, time.Now())
	}
	return id
}

func (r *results) readResults() error {
	ctx, cancel := r.limited(check.UsualLimit)
	defer cancel()
	return r.catchUp(ctx)
}
