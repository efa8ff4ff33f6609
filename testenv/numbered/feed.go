package numbered

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// Feed makes the reference client append up to twenty messages a second to each partition, and 400 to all of them, until
// the test ends. It keeps a backlog of what the consumer reports to [Topic.Handled] in about three seconds, or of one batch
// if the consumer waits for full batches. It adds few messages during an outage. For a large backlog, call [Topic.Append].
//
// Network faults do not affect the reference client. Injecting the first fault blocks until Handled has seen a message of
// every partition. The messages before that one are not required, because a consumer may begin at the end.
func (t *Topic) Feed() {
	t.report.T.Helper()
	if !t.feeding {
		t.feeding = true
		t.noteWrite("feeds %q from now on")
		t.env.Go(t.feed)
	}
}

func (t *Topic) feed(ctx context.Context) {
	var feeders sync.WaitGroup
	for p := range t.messages.Partitions() {
		feeders.Go(func() {
			for ; ctx.Err() == nil; poll.Sleep(ctx, t.pace.interval()) {
				t.feeders.Add(1)
				if !t.isFeedPaused.Load() && !t.owners.Judge.WantsQuiet() && t.pace.wants(p, time.Now()) {
					// The broker may be down, so the checks rely on what is stored. pacedStore keeps the error for
					// awaitConsumer.
					_ = t.messages.AppendTo(t.env.Context(), p, t.messages.Issue(history.Reference, 1))
				}
				t.feeders.Add(-1)
			}
		})
	}
	feeders.Wait()
}

// startFeed feeds the topic until stop is called, unless Feed does so already.
func (t *Topic) startFeed() (stop func()) {
	ctx, stop := context.WithCancel(t.env.Context())
	if !t.feeding {
		t.env.Go(func(context.Context) { t.feed(ctx) })
	}
	return stop
}

// feedFor watches the consumer for a time, during which the topic is fed.
func (t *Topic) feedFor(d time.Duration) {
	t.report.T.Helper()
	t.env.Note("the consumer is watched for %v, while the reference client feeds %q", d, t.Name)
	defer t.startFeed()()
	poll.Sleep(t.env.Context(), d)
}

// pauseFeed returns once the feed's appends have ended.
func (t *Topic) pauseFeed() (resume func()) {
	t.report.T.Helper()
	t.isFeedPaused.Store(true)
	t.await(t.scaled(bestEffortLimit), func() bool { return t.feeders.Load() == 0 })
	return func() { t.isFeedPaused.Store(false) }
}

// pacedStore is a store that reports each append to the topic's pace.
type pacedStore struct {
	store.Topic
	topic *Topic
}

func (s pacedStore) Append(ctx context.Context, partition int, numbers []string) error {
	for _, number := range numbers {
		s.topic.pace.noteAppended(s.topic.find(number), partition, time.Now())
	}
	err := s.appendNotingOffsets(ctx, partition, numbers)
	s.topic.appends.note(partition, err)
	if err != nil {
		s.topic.pace.noteFailed(partition, len(numbers))
	}
	return err
}

// appendNotingOffsets appends messages. On Kafka it notes their offsets, which no read shows once compaction has removed them.
func (s pacedStore) appendNotingOffsets(ctx context.Context, partition int, numbers []string) error {
	if s.topic.backend.kind != onKafka {
		return s.Topic.Append(ctx, partition, numbers)
	}
	offsets, err := s.topic.backend.kafka.AppendAt(ctx, partition, numbers)
	for i, offset := range offsets {
		s.topic.pace.noteOffset(s.topic.find(numbers[i]), offset)
	}
	return err
}

// appendLog records, for each partition, the reference client's latest error and whether any append has succeeded. It is
// safe for concurrent use.
type appendLog struct {
	mu        sync.Mutex
	succeeded map[int]bool
	latest    map[int]error
	// failingSince is the time of the first error.
	failingSince time.Time
	// rejected is the latest error with a [store.RejectionError].
	rejected error
}

func (l *appendLog) note(partition int, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.succeeded == nil {
		l.succeeded = map[int]bool{}
		l.latest = map[int]error{}
	}
	l.succeeded[partition] = l.succeeded[partition] || err == nil
	l.latest[partition] = err
	if err != nil && l.failingSince.IsZero() {
		l.failingSince = time.Now()
	}
	if errors.As(err, new(*store.RejectionError)) {
		l.rejected = err
	}
}

func (l *appendLog) rejection() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.rejected
}

// check returns a harness error if no append to a partition has succeeded yet. The error ends a wait if the broker's
// rejection is not retriable, or if appends have failed for longer than limit.
func (l *appendLog) check(partition int, limit time.Duration) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.succeeded[partition] {
		return nil
	}
	cause := cmp.Or(l.latest[partition], errors.New("the broker has not responded"))
	err := evidence.OfHarness(fmt.Errorf("the reference client has appended nothing to partition %d: %w", partition, cause))
	rejection, isRejected := errors.AsType[*kerr.Error](cause)
	isFinal := isRejected && !rejection.Retriable || errors.As(cause, new(*store.RejectionError))
	keepsFailing := l.latest[partition] != nil && poll.Since(l.failingSince) > limit
	if isFinal || keepsFailing {
		return poll.Stop(err)
	}
	return err
}

// awaitConsumer waits until the consumer reads every partition, and has caught up with what was fed before its start.
func (t *Topic) awaitConsumer() {
	t.report.T.Helper()
	limit := t.scaled(check.ConsumerLimit)
	t.requireResults()
	hasUnknown := func() bool { return t.history.Query(hasUnknownValues) }
	t.report.Within(check.ConsumerStarts, check.UsualLimit, nil, func(ctx context.Context) error {
		if hasUnknown() {
			return nil
		}
		return t.reachesAllPartitions(ctx)
	})
	if hasUnknown() {
		if topic := t.appendAndRead(t.messages.Peek); topic != nil {
			t.rejectUnknownHandled(topic)
		}
		// The case has stored these values itself.
		t.report.Within(check.ConsumerStarts, check.UsualLimit, nil, t.reachesAllPartitions)
	}
	// The backlog of Append should still exist when the fault begins.
	if !t.appended {
		// The check of duplicates needs more than the first message.
		poll.Sleep(t.env.Context(), time.Until(t.pace.lastReached().Add(time.Second)))
		t.await(limit, t.pace.isSettled)
	}
}

func (t *Topic) reachesAllPartitions(context.Context) error {
	if p := t.pace.firstUnreached(); p >= 0 {
		if err := t.appends.check(p, t.scaled(check.UsualLimit)); err != nil {
			return err
		}
		if t.results.isDeclared() {
			return t.results.errNoResult(p)
		}
		return fmt.Errorf("Handled has got no message of partition %d: start a consumer of %q that calls it; %s", p, t.Name, formatAdvice)
	}
	return nil
}
