package pulsartest

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/traffic"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

// flow is a topic to which the client under test sends, and from which it consumes.
type flow struct {
	*scene
	topic    string
	stream   *traffic.Stream
	consumer *traffic.Receiver // nil if the client has none
	// control is what another client sends to the topic: what happens to it is the broker's doing.
	control *traffic.Stream
	// deduplicated says that the broker stores nothing twice.
	deduplicated bool
}

const subscription = "billing"

// flows starts a producer and a consumer, which go on until the test ends, and returns once both
// do their work.
func (s *scene) flows() *flow {
	s.t.Helper()
	f := &flow{scene: s, topic: s.topic("orders")}
	send, produces := s.producer(f.topic)
	if !produces && s.client.Consume == nil {
		s.env.Unsupported("the client has neither producer nor consumer")
	}
	f.stream = traffic.Start(s.env, "orders", send)
	s.t.Cleanup(func() { // also where a wait fails: a clean-up comes before the report
		totals := f.stream.Totals()
		s.env.RecordCount("acknowledged", totals.Acknowledged)
		s.env.RecordCount("failed", totals.Failed)
		s.env.RecordCount("longest gap ms", int(f.stream.LongestGap().Milliseconds()))
	})
	s.env.Within("messages are acknowledged before the fault", 20*time.Second, traffic.Reaches(s.broker, f.stream.GoesOn()))
	s.env.Within("they are stored as they were sent", 5*time.Second, f.stream.IsReadBack(f.topic, func(ctx context.Context) ([]string, error) { return s.stored(ctx, f.topic) }))
	control := s.otherProducer(pulsar.ProducerOptions{Topic: f.topic})
	f.control = f.stream.StartControl(s.env, func(ctx context.Context, values ...string) error { return s.sendAll(ctx, control, values...) })
	f.stream.Judge(s.env)
	if s.client.Consume != nil {
		f.consumes(produces)
	}
	s.judges(f.topic)
	return f
}

// judges registers the witness for claims about the time since a fault.
func (s *scene) judges(topic string) {
	s.env.Witness("a fresh client stores a message, and consumes and acknowledges it", s.withOther(s.roundTrip(topic)))
}

// producer makes a producer of the client under test, or one of the harness's own if the
// client has none.
func (s *scene) producer(topic string) (send Send, produces bool) {
	s.t.Helper()
	if s.client.Produce != nil {
		send, stop, err := s.client.Produce(s.at(), topic)
		if err == nil {
			s.env.CloseAtEnd("the producer", stop)
			return send, true
		}
		if !errors.Is(err, errors.ErrUnsupported) {
			traffic.Made(s.env, "a producer", err)
		}
	}
	s.bypass = false // the fault must hit this producer instead
	s.env.Note("the client under test has no producer: another client sends")
	p := s.otherProducer(pulsar.ProducerOptions{Topic: topic})
	return func(ctx context.Context, values ...string) error { return s.sendAll(ctx, p, values...) }, false
}

// otherProducer makes a producer of the harness's own, which lasts until the test ends.
func (s *scene) otherProducer(options pulsar.ProducerOptions) pulsar.Producer {
	s.t.Helper()
	c, err := s.other()
	s.require(err)
	s.env.CloseAtEnd("the harness's client", c.Close)
	p, err := c.CreateProducer(options)
	s.require(err)
	return p
}

// sendAll sends values one after another and returns once each has its outcome.
func (s *scene) sendAll(ctx context.Context, p pulsar.Producer, values ...string) error {
	outcomes := make(chan error, len(values))
	for _, v := range values {
		m := &pulsar.ProducerMessage{Payload: s.client.form().Stored(v)}
		if s.client.Key != nil {
			m.Key = s.client.Key(v)
		}
		p.SendAsync(ctx, m, func(_ pulsar.MessageID, _ *pulsar.ProducerMessage, err error) { outcomes <- err })
	}
	var errs error
	for range values {
		errs = errors.Join(errs, <-outcomes)
	}
	return errs
}

// consumes starts the consumer of the client under test.
func (f *flow) consumes(produces bool) {
	f.t.Helper()
	r := f.stream.Receiver()
	f.stream.WaitFor(r)
	if !f.starts(r.Reads(), func(err error) { r.Ended("Consume", err) }, func(ctx context.Context) error {
		return f.client.Consume(ctx, f.at(), f.topic, subscription, r.Handle)
	}) {
		if !produces {
			f.env.Unsupported("the client has neither producer nor consumer")
		}
		f.stream.WaitFor(nil)
		return
	}
	f.consumer = r
	f.t.Cleanup(func() {
		f.env.RecordCount("consumed again", r.Repeated())
		f.env.RecordCount("longest gap ms between messages", int(r.LongestGap().Milliseconds()))
	})
}

// starts has a consumer or a reader of the client under test read until the test ends, and returns
// once the probe reads succeeds. It returns false if the client has none. If read returns earlier, ended
// is called.
func (s *scene) starts(reads testenv.Probe, ended func(error), read func(ctx context.Context) error) bool {
	s.t.Helper()
	var unsupported atomic.Bool
	s.env.Go(func(ctx context.Context) {
		err := read(ctx)
		unsupported.Store(errors.Is(err, errors.ErrUnsupported))
		if ctx.Err() == nil {
			ended(err)
		}
	})
	s.env.Within("the client reads before the fault", 30*time.Second, func(ctx context.Context) error {
		if unsupported.Load() {
			return nil
		}
		return reads(ctx)
	})
	return !unsupported.Load()
}

// recovers waits until producer and consumer go on, each within a budget, and compares what is stored and what was
// consumed with what was acknowledged.
func (f *flow) recovers(within time.Duration) {
	f.t.Helper()
	f.env.Named("producer/resumes").Recovers("messages are acknowledged", f.stream.Budget(f.env, within), f.stream.GoesOn())
	if f.consumer != nil {
		f.env.Named("consumer/resumes", "producer").Recovers("the same consumer reads on", f.consumer.Budget(f.env, within), f.consumer.GoesOn())
	}
	f.env.Named("producer/returns").Check("the last send returns", f.stream.Stop)
	f.hasAll()
}

// hasAll compares what is stored and what was consumed with what was acknowledged, after the stream
// has stopped.
func (f *flow) hasAll() {
	f.t.Helper()
	// What is sent again after a lost answer is stored again, unless the broker deduplicates.
	limits := ledger.Limits{Repeats: ledger.Anywhere}
	if f.deduplicated {
		limits.Repeats = ledger.Never
	}
	var values []string
	read := func(ctx context.Context) (err error) {
		values, err = f.stored(ctx, f.topic)
		return err
	}
	f.env.Witness("a fresh reader reads what is stored", read)
	if !f.env.Named("topic/readable").Within("what is stored is read back", 30*time.Second, read) {
		return
	}
	f.env.Witness("what another client sent is stored, in order", f.controlIsStored(limits))
	f.env.Named("topic/stored").Check("what was acknowledged is stored, in order", func(context.Context) error {
		return f.stream.Check(values, limits)
	})
	if f.consumer == nil {
		return
	}
	limits = ledger.Limits{Repeats: ledger.Anywhere, AnyOrder: f.client.reorders()}
	f.env.Witness("a fresh consumer reads all of it", f.withOther(func(ctx context.Context, c pulsar.Client) error {
		r := f.stream.Receiver()
		return f.consumeUntil(ctx, c, f.topic, r.Handle, r.HasAll(limits))
	}))
	f.env.Named("consumer/complete", "topic/stored").Within("the same consumer reads all that was acknowledged", f.consumer.Budget(f.env, 30*time.Second), f.consumer.HasAll(limits))
	f.env.Named("consumer/commits-all", "consumer/complete").Within("it acknowledges all of it", 30*time.Second, f.acknowledged(f.topic, subscription))
}

// controlIsStored tells a client that loses messages from a broker that does.
func (f *flow) controlIsStored(limits ledger.Limits) testenv.Probe {
	return func(ctx context.Context) error {
		if err := f.control.Stop(ctx); err != nil {
			return err
		}
		values, err := f.stored(ctx, f.topic)
		if err != nil {
			return err
		}
		return f.control.Check(values, limits)
	}
}

// roundTrip stores a message, and consumes and acknowledges it in a new subscription.
func (s *scene) roundTrip(topic string) func(ctx context.Context, c pulsar.Client) error {
	const value = "witness"
	return func(ctx context.Context, c pulsar.Client) error {
		p, err := c.CreateProducer(pulsar.ProducerOptions{Topic: topic})
		if err != nil {
			return fmt.Errorf("create a producer: %w", err)
		}
		defer p.Close()
		if err := s.sendAll(ctx, p, value); err != nil {
			return err
		}
		came := errors.New("the message has not come")
		return s.consumeUntil(ctx, c, topic, func(read string) {
			if read == value {
				came = nil
			}
		}, func(context.Context) error { return came })
	}
}

// consumeUntil consumes and acknowledges in a new subscription, from the topic's start, until
// it is done.
func (s *scene) consumeUntil(ctx context.Context, c pulsar.Client, topic string, handle func(value string), done testenv.Probe) error {
	consumer, err := c.Subscribe(pulsar.ConsumerOptions{
		Topic: topic, SubscriptionName: s.env.UniqueName("witness"), SubscriptionInitialPosition: pulsar.SubscriptionPositionEarliest,
	})
	if err != nil {
		return fmt.Errorf("subscribe: %w", err)
	}
	defer consumer.Close()
	for done(ctx) != nil {
		m, err := consumer.Receive(ctx)
		if err != nil {
			return fmt.Errorf("receive as a fresh consumer: %w", errors.Join(err, done(ctx)))
		}
		handle(s.client.form().Value(m.Payload()))
		if err := consumer.Ack(m); err != nil {
			return fmt.Errorf("acknowledge: %w", err)
		}
	}
	return nil
}
