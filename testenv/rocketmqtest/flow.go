package rocketmqtest

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/traffic"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

// flow is a topic to which the client under test sends, and from which it consumes.
type flow struct {
	*scene
	topic, group string
	stream       *traffic.Stream
	consumer     *traffic.Receiver // nil if the client has none
	// control is what another client sends to another topic: what happens to that is the broker's doing.
	control      *traffic.Stream
	controlTopic string
	refusal      refusal
	// consumesWithin is the budget for a consumer's recovery.
	consumesWithin time.Duration
}

const freshClient = "a fresh client sends a message to a new topic and receives it"

// flows starts a producer and a consumer, which go on until the test ends, and returns once both
// do their work. A client that lacks what the claim needs ends the test.
func (s *scene) flows() *flow {
	s.t.Helper()
	f := &flow{
		scene: s, topic: s.newTopic("orders"), group: s.newGroup("billing"), controlTopic: s.newTopic("control"), consumesWithin: 30 * time.Second,
	}
	send, produces := s.producer(f.topic)
	if !produces && s.needs == onlyProducer {
		s.env.Unsupported("the client has no producer")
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
	f.control = traffic.Start(s.env, "control", s.otherSend(f.controlTopic))
	f.stream.Judge(s.env)
	if s.needs != onlyProducer && s.client.Consume != nil {
		f.consumes()
	}
	if f.consumer == nil && (s.needs == withConsumer || !produces) {
		s.env.Unsupported("the client has no consumer")
	}
	s.env.Witness(freshClient, s.roundTrip)
	return f
}

// producer makes a producer of the client under test, or one of the harness's own if the
// client has none.
func (s *scene) producer(topic string) (send Send, produces bool) {
	s.t.Helper()
	if s.client.Produce != nil {
		send, stop, err := s.client.Produce(s.at(), topic)
		if err == nil {
			if stop != nil {
				s.env.CloseAtEnd("the producer", stop)
			}
			return send, true
		}
		if !errors.Is(err, errors.ErrUnsupported) {
			traffic.Made(s.env, "a producer", err)
		}
	}
	s.env.Note("the client under test has no producer: another client sends")
	return s.otherSend(topic), false
}

// consumes starts the consumer of the client under test.
func (f *flow) consumes() {
	f.t.Helper()
	r := f.stream.Receiver()
	f.stream.WaitFor(r)
	f.control.WaitFor(r)
	var unsupported atomic.Bool
	f.env.Go(func(ctx context.Context) {
		err := f.client.Consume(ctx, f.at(), f.topic, f.group, func(value string) error {
			r.Handle(value)
			return f.refusal.handle(value)
		})
		unsupported.Store(errors.Is(err, errors.ErrUnsupported))
		if ctx.Err() == nil {
			r.Ended("Consume", err)
		}
	})
	f.env.Within("a consumer reads before the fault", 30*time.Second, func(ctx context.Context) error {
		if unsupported.Load() {
			return nil
		}
		return r.Reads()(ctx)
	})
	if unsupported.Load() {
		f.stream.WaitFor(nil)
		f.control.WaitFor(nil)
		return
	}
	f.consumer = r
	f.t.Cleanup(func() {
		f.env.RecordCount("consumed again", r.Repeated())
		f.env.RecordCount("longest gap ms between messages", int(r.LongestGap().Milliseconds()))
	})
}

// recovers waits until the producer goes on, and compares what is stored and what the consumer
// gets with what was acknowledged.
func (f *flow) recovers() {
	f.t.Helper()
	f.env.Named("producer/resumes").Recovers("the same producer sends again", f.stream.Budget(f.env, 30*time.Second), f.stream.GoesOn())
	f.env.Named("producer/returns").Check("its last call returns", f.stream.Stop)
	f.storesAll()
	if f.consumer != nil {
		f.env.Named("consumer/complete", "topic/stored").Recovers("the same consumer gets all that was acknowledged", f.consumer.Budget(f.env, f.consumesWithin), f.consumesAll)
	}
}

// consumesAll is the probe "the consumer has received all acknowledged messages".
func (f *flow) consumesAll(ctx context.Context) error {
	err := f.consumer.HasAll(f.limits())(ctx)
	gap := new(ledger.Error)
	if f.client.Ordered || f.client.Remoting || !errors.As(err, &gap) || len(gap.NeverSent) > 0 {
		return err
	}
	// The proxy delivers later messages while those of a lost response are invisible, so a gap
	// does not prove loss.
	return testenv.WithSymptom(testenv.Stall, fmt.Errorf("%w, or still invisible", err))
}

// limits are what RocketMQ promises: a message that is sent or delivered again after a lost answer
// is there twice, and a send that timed out may be stored after later ones.
func (f *flow) limits() ledger.Limits {
	return ledger.Limits{Repeats: ledger.Anywhere, AnyOrder: !f.client.Ordered, AnyFailed: true}
}

// storesAll compares what is stored with what was acknowledged, after the stream has stopped.
func (f *flow) storesAll() {
	f.t.Helper()
	f.env.Witness("what another client sent is stored", func(ctx context.Context) error {
		if err := f.control.Stop(ctx); err != nil {
			return err
		}
		return f.isStored(f.control, f.controlTopic)(ctx)
	})
	f.env.Named("topic/stored").Within("what was acknowledged is stored", 15*time.Second, f.isStored(f.stream, f.topic))
	f.env.Witness(freshClient, f.roundTrip)
}

// isStored returns the probe "all that was acknowledged is in the topic's queue". A broker puts a
// message into its queue shortly after it has acknowledged it.
func (f *flow) isStored(stream *traffic.Stream, topic string) testenv.Probe {
	return func(ctx context.Context) error {
		values, err := f.stored(ctx, topic)
		if err != nil {
			return err
		}
		err = stream.Check(values, f.limits())
		if broke := new(ledger.Error); errors.As(err, &broke) {
			if len(broke.Lost) == 0 {
				return testenv.Permanent(err)
			}
			broke.Unread = 0 // the queue was read to its end
		}
		return err
	}
}

// acknowledgesAll is the probe "the group is at the end of the queue".
func (f *flow) acknowledgesAll(ctx context.Context) error {
	end, err := f.broker.MaxOffset(ctx, f.topic, 0)
	if err != nil {
		return err
	}
	at, err := f.broker.ConsumerOffset(ctx, f.group, f.topic, 0)
	if err == nil && at < end {
		err = fmt.Errorf("the group is at offset %d of %d", at, end)
	}
	return err
}
