package numbered

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// feeder is the first layer of a topic. It writes the messages, reads them back, and has the loop in which all waits run.
type feeder struct {
	*base
	supply
	reader
	appends appendLog
}

// supply is the state of the feed.
type supply struct {
	// feeding and appended say that the case has called Feed and Append.
	feeding, appended bool
	// feeders counts the feed's appends in progress.
	feeders      atomic.Int64
	isFeedPaused atomic.Bool
	// quietUntil is nil, or the end of a pause for a message that has to reach the consumer alone.
	quietUntil atomic.Pointer[time.Time]
}

// beQuiet pauses the feed for a message that has to reach the consumer alone.
func (fd *feeder) beQuiet() { fd.quietUntil.Store(new(time.Now().Add(fd.scaled(waits.Alone)))) }

func (fd *feeder) endQuiet() { fd.quietUntil.Store(nil) }

func (fd *feeder) isPaused() bool {
	until := fd.quietUntil.Load()
	return fd.isFeedPaused.Load() || fd.owners.Judge.WantsQuiet() || until != nil && time.Now().Before(*until)
}

func (fd *feeder) feed(ctx context.Context) {
	var feeders sync.WaitGroup
	for p := range fd.reference.Partitions() {
		feeders.Go(func() {
			for ; ctx.Err() == nil; poll.Sleep(ctx, fd.pace.interval()) {
				fd.feeders.Add(1)
				if !fd.isPaused() && fd.pace.wants(p, time.Now()) {
					// The broker may be down, so the checks rely on what is stored. pacedStore keeps the error for
					// awaitConsumer.
					_ = fd.reference.AppendTo(fd.env.Context(), p, fd.reference.Issue(history.Reference, 1))
				}
				fd.feeders.Add(-1)
			}
		})
	}
	feeders.Wait()
}

// startFeed feeds the topic until stop is called, unless Feed does so already.
func (fd *feeder) startFeed() (stop func()) {
	ctx, stop := context.WithCancel(fd.env.Context())
	if !fd.feeding {
		fd.env.Go(func(context.Context) { fd.feed(ctx) })
	}
	return stop
}

// feedFor watches the consumer for a time, during which the topic is fed.
func (fd *feeder) feedFor(d time.Duration) {
	fd.report.T.Helper()
	fd.env.Note("the consumer is watched for %v, while the reference client feeds %q", d, fd.name)
	fd.await(goal{budget: d, feeds: true, every: waits.AtTopic})
}

// pauseFeed returns once the feed's appends have ended, or a limit has passed. Any goroutine may call it.
func (fd *feeder) pauseFeed[D ~int64](limit D) (resume func()) {
	fd.isFeedPaused.Store(true)
	fd.run(fd.env.Context(), goal{budget: fd.scaled(limit), holds: func() bool { return fd.feeders.Load() == 0 }})
	return func() { fd.isFeedPaused.Store(false) }
}

// pacedStore is a store that reports each append to the topic's pace.
type pacedStore struct {
	store.Topic
	*base
	appends *appendLog
}

func (s pacedStore) Append(ctx context.Context, partition int, numbers []string) error {
	for _, number := range numbers {
		s.pace.noteAppended(s.find(number), partition, time.Now())
	}
	offsets, err := s.backend.AppendAt(ctx, partition, numbers)
	for i, offset := range offsets { // No read shows them once compaction has removed the messages.
		s.pace.noteOffset(s.find(numbers[i]), offset)
	}
	s.appends.note(partition, err)
	if err != nil {
		s.pace.noteFailed(partition, len(numbers))
	}
	return err
}

// appendBurst appends n messages to each partition.
func (fd *feeder) appendBurst(ctx context.Context, n int) error {
	_, err := fd.reference.AppendToAll(ctx, n)
	return err
}
