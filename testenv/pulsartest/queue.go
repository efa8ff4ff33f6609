package pulsartest

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims"
	"github.com/brokerfault/brokerfault/testenv/internal/traffic"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

var consumerQueue = claim{
	Claim: claims.Claim{
		Name:       "consumer-queue",
		Concurrent: true,
		Text:       "a consumer whose connection is reset while messages wait in its queue gets them all, and acknowledges none before it was handled",
	},
	test: func(s *scene) {
		if s.client.Consume == nil {
			s.env.Unsupported("the client has no consumer")
		}
		q := s.newQueue()
		limits := ledger.Limits{Repeats: ledger.Anywhere, AnyOrder: s.client.reorders()}
		s.env.Witness("a fresh consumer gets all messages", s.withOther(func(ctx context.Context, c pulsar.Client) error {
			r := q.stream.Receiver()
			return s.consumeUntil(ctx, c, q.topic, r.Handle, r.HasAll(limits))
		}))
		q.reset("a consumer", "Consume", func(ctx context.Context) error {
			return s.client.Consume(ctx, s.at(), q.topic, subscription, q.handle)
		})
		s.env.Named("consumer/withholds-commit").Holds("no message is acknowledged before it was handled", time.Second, func(ctx context.Context) error {
			stats, err := s.broker.TopicStats(ctx, q.topic)
			if err != nil {
				return err
			}
			want := q.stream.Totals().Acknowledged - q.receiver.Distinct()
			if got := stats.Subscriptions[subscription].MsgBacklog; got < int64(want) {
				return fmt.Errorf("%d messages are not handled, and %d not acknowledged", want, got)
			}
			return nil
		})
		close(q.goOn)
		s.env.Named("consumer/complete").Recovers("the same consumer gets the others", 30*time.Second, q.receiver.HasAll(limits))
		s.env.Named("consumer/commits-all", "consumer/complete").Recovers("it acknowledges all of them", 30*time.Second, s.acknowledged(q.topic, subscription))
	},
}

var readerQueue = claim{
	Claim: claims.Claim{
		Name:       "reader-queue",
		Concurrent: true,
		Text:       "a reader whose connection is reset while messages wait in its queue reads each of them once and in order",
	},
	test: func(s *scene) {
		if s.client.Read == nil {
			s.env.Unsupported("the client has no reader")
		}
		q := s.newQueue()
		s.env.Witness("a fresh reader reads each message once and in order", func(ctx context.Context) error {
			values, err := s.stored(ctx, q.topic)
			if err != nil {
				return err
			}
			return q.stream.Check(values, ledger.Limits{})
		})
		q.reset("a reader", "Read", func(ctx context.Context) error { return s.client.Read(ctx, s.at(), q.topic, q.handle) })
		close(q.goOn)
		s.env.Named("consumer/complete").Recovers("the same reader reads the others", 30*time.Second, func(ctx context.Context) error {
			err := q.receiver.HasAll(ledger.Limits{})(ctx)
			if err != nil && q.receiver.Highest() == q.stream.Totals().Sent {
				return testenv.Permanent(err) // it is at the end
			}
			return err
		})
	},
}

const (
	// heldBack is the number of the first message that is being handled while the connection is reset. A
	// wrapper may handle others at the same time, which are held back as well.
	heldBack = 13
	// resets is how often that happens. A client that loses messages of its queue may keep them if its
	// first attempt to reconnect fails.
	resets = 3
)

// queue is a topic with messages for a consumer or a reader that is busy with one of the first.
type queue struct {
	*scene
	topic    string
	stream   *traffic.Stream
	receiver *traffic.Receiver
	goOn     chan struct{} // closed when the handler may go on
}

// newQueue stores the messages. Each is an entry of its own, which is what the broker counts.
func (s *scene) newQueue() *queue {
	s.t.Helper()
	q := &queue{scene: s, topic: s.topic("orders"), goOn: make(chan struct{})}
	p := s.otherProducer(pulsar.ProducerOptions{Topic: q.topic, DisableBatching: true})
	q.stream = traffic.Start(s.env, "orders", func(ctx context.Context, values ...string) error { return s.sendAll(ctx, p, values...) })
	s.env.Within("messages are stored before the fault", 20*time.Second, q.stream.GoesOn())
	s.env.Check("the last of them has its outcome", q.stream.Stop)
	q.receiver = q.stream.Receiver()
	return q
}

func (q *queue) handle(value string) {
	if n, _ := strconv.Atoi(value); n >= heldBack {
		select {
		case <-q.goOn:
		case <-q.env.Context().Done():
			return
		}
	}
	q.receiver.Handle(value)
}

// reset has a consumer or a reader fill its queue, resets its connection a few times, and returns once
// it is full again.
func (q *queue) reset(who, function string, read func(ctx context.Context) error) {
	q.t.Helper()
	if !q.starts(q.isFull(), func(err error) { q.receiver.Ended(function, err) }, read) {
		q.env.Unsupported("the client cannot be %s", who)
	}
	for range resets {
		before, err := q.address(q.env.Context())
		q.require(err)
		q.env.Inject(q.broker.ResetConnections())
		connected := q.env.Named("consumer/reconnects").Within("it is connected again", 30*time.Second, func(ctx context.Context) error {
			now, err := q.address(ctx)
			if err == nil && now == before {
				err = errors.New("it still has the connection from before")
			}
			return err
		})
		if !connected || !q.env.Named("consumer/prefetches").Within("its queue is full again", 30*time.Second, q.isFull()) {
			return
		}
	}
}

// address returns the address of the only consumer's connection.
func (q *queue) address(ctx context.Context) (string, error) {
	stats, err := q.broker.TopicStats(ctx, q.topic)
	if err != nil {
		return "", err
	}
	for _, of := range stats.Subscriptions {
		for _, c := range of.Consumers {
			return c.Address, nil
		}
	}
	return "", errors.New("the topic has no consumer")
}

// isFull returns the probe "the broker has sent the client messages, and no more for half a second":
// how many a client takes in advance is its own choice.
func (q *queue) isFull() testenv.Probe {
	var sent int64
	var since time.Time
	return func(ctx context.Context) error {
		stats, err := q.broker.TopicStats(ctx, q.topic)
		if err != nil {
			return err
		}
		now := int64(0)
		for _, of := range stats.Subscriptions {
			now += of.MsgOutCounter
		}
		if now != sent {
			sent, since = now, time.Now()
		}
		if sent == 0 || time.Since(since) < 500*time.Millisecond {
			return fmt.Errorf("the broker has sent %d messages so far", sent)
		}
		return nil
	}
}
