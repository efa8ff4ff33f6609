package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/traffic"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

// stream is what the client under test sends to a topic, with a control to the same partition.
type stream struct {
	*traffic.Stream
	topic   string
	control *traffic.Stream
}

// producer makes a producer of the client under test, or of the harness's own client if that
// has none.
func (s *scene) producer(at Cluster) Send {
	s.t.Helper()
	if s.client.Produce == nil {
		c, err := s.other()
		s.require(err)
		s.env.CloseAtEnd("the producer", c.Close)
		return s.sendWith(c)
	}
	send, stop, err := s.client.Produce(at)
	traffic.Made(s.env, "a producer", err)
	s.env.CloseAtEnd("the producer", stop)
	return send
}

func (s *scene) sendWith(c *kgo.Client) Send {
	return func(ctx context.Context, topic string, values ...string) error {
		return c.ProduceSync(ctx, s.records(topic, 0, values)...).FirstErr()
	}
}

// sends starts a stream to a topic and returns once records are acknowledged.
func (s *scene) sends(send Send, topic string) *stream {
	s.t.Helper()
	name, _, _ := strings.Cut(topic, "-")
	st := s.starts(send, topic, name)
	s.env.Within("records to "+st.Name()+" are acknowledged before the fault", 20*time.Second, traffic.Reaches(s.kafka, st.GoesOn()))
	s.env.Within("they are stored as they were sent", 5*time.Second, st.IsReadBack(topic, func(ctx context.Context) ([]string, error) { return s.stored(ctx, topic) }))
	s.controls(st)
	st.Judge(s.env)
	return st
}

// starts starts a stream to a topic. Its name is used in messages.
func (s *scene) starts(send Send, topic, name string) *stream {
	s.t.Helper()
	st := &stream{topic: topic, Stream: traffic.Start(s.env, name, to(send, topic))}
	// Also where a wait fails: a clean-up comes before the report.
	s.t.Cleanup(func() {
		totals := st.Totals()
		s.env.RecordCount("acknowledged "+name, totals.Acknowledged)
		s.env.RecordCount("failed "+name, totals.Failed)
		s.env.RecordCount("longest gap ms "+name, int(st.LongestGap().Milliseconds()))
	})
	return st
}

// controls starts the control of a stream.
func (s *scene) controls(st *stream) {
	s.t.Helper()
	c, err := s.other()
	s.require(err)
	s.env.CloseAtEnd("the control's producer", c.Close)
	st.control = st.StartControl(s.env, to(s.sendWith(c), st.topic))
}

func to(send Send, topic string) traffic.Send {
	return func(ctx context.Context, values ...string) error { return send(ctx, topic, values...) }
}

// notIdempotent is what a producer promises that stores a record again after its response was lost.
var notIdempotent = ledger.Limits{Repeats: ledger.Anywhere, AnyFailed: true}

// limits are what the client promises of what is stored.
func (s *scene) limits() ledger.Limits {
	if s.client.Repeats || s.kafka.Before(0, 11) {
		return notIdempotent
	}
	return ledger.Limits{}
}

// storesAll stops a stream and compares what is stored with what was acknowledged. It returns what
// is stored, in order.
func (s *scene) storesAll(st *stream) []string {
	s.t.Helper()
	s.env.Named("producer/returns").Check("the last call for "+st.Name()+" returns", st.Stop)
	var values []string
	read := func(ctx context.Context) (err error) {
		values, err = s.stored(ctx, st.topic)
		return err
	}
	s.env.Witness("what is stored in "+st.Name()+" can be read", read)
	if !s.env.Named("topic/readable").Within("what is stored in "+st.Name()+" is read back", 30*time.Second, read) {
		return nil
	}
	s.env.Witness("what another client sent to "+st.Name()+" is stored once and in order", func(ctx context.Context) error {
		if err := st.control.Stop(ctx); err != nil {
			return err
		}
		all, err := s.stored(ctx, st.topic)
		if err != nil {
			return err
		}
		return st.control.Check(all, s.limits())
	})
	what := "once and in order"
	if s.limits().Repeats != ledger.Never {
		what = "in order"
	}
	s.env.Named("topic/stored").Check("what was acknowledged of "+st.Name()+" is stored "+what, func(context.Context) error {
		err := st.Check(values, s.limits())
		return advised(err, err != nil && st.Check(values, notIdempotent) == nil, s.waitsForISR)
	})
	return values
}

// advised adds a hint about the producer's settings to an error about the stored records.
func advised(err error, allowedIfNotIdempotent, waitsForISR bool) error {
	var wrong *ledger.Error
	switch {
	case allowedIfNotIdempotent:
		return &evidence.HintedError{Err: err, Hint: "if the producer is not meant to be idempotent, set Client.Repeats"}
	case errors.As(err, &wrong) && len(wrong.Lost) > 0 && !waitsForISR:
		return &evidence.HintedError{Err: err, Hint: "if the producer waits for the leader alone (acks=1), have it wait for all replicas that are in sync (acks=all)"}
	}
	return err
}

// member is a consumer of the client under test, in a group.
type member struct {
	group string
	of    *stream
	// received is what it was given of that stream.
	received atomic.Pointer[traffic.Receiver]
	// beginning is what it was given of the first records of a new topic.
	beginning atomic.Pointer[traffic.Receiver]
	hang      atomic.Pointer[hang]
}

// hang has the handler of a member wait.
type hang struct {
	at      chan string // the value that it waits with
	release chan struct{}
}

// handle is what the client under test calls.
func (m *member) handle(value string) {
	if h := m.hang.Load(); h != nil {
		select {
		case h.at <- value:
		default:
		}
		<-h.release
	}
	if number, is := strings.CutPrefix(value, ofBeginning); is {
		m.beginning.Load().Handle(number)
	}
	m.received.Load().Handle(value)
}

// begins has the member account for the first records of a new topic as well.
func (m *member) begins(first *traffic.Stream) *traffic.Receiver {
	if m == nil {
		return nil
	}
	m.beginning.Store(first.Receiver())
	m.received.Load().AlsoGets(first.Totals().Acknowledged)
	return m.beginning.Load()
}

// follows has the member account for another stream from now on.
func (m *member) follows(st *stream) {
	if m == nil {
		return
	}
	m.of = st
	next := st.Receiver()
	if before := m.received.Load(); before != nil {
		next = before.Receiver(st.Stream)
	}
	m.received.Store(next)
	st.WaitFor(next)
}

// joins starts a member of a new group, which consumes until the test ends, and returns once it
// reads and commits. It returns nil if the client has no groups.
func (s *scene) joins(st *stream, at Cluster) *member {
	s.t.Helper()
	if !s.hasGroups() {
		s.env.Note("there are no consumer groups: the producer alone is tested")
		return nil
	}
	m := &member{group: s.env.UniqueName("group")}
	m.follows(st)
	s.t.Cleanup(func() {
		s.env.RecordCount("read again", m.received.Load().Repeated())
		s.env.RecordCount("longest gap ms between reads", int(m.received.Load().LongestGap().Milliseconds()))
	})
	s.consumes(at, m.group, st.topic, m.handle, func(err error) { m.received.Load().Ended("Consume", err) }, m.received.Load().Reads())
	s.env.Within("its group commits before the fault", 30*time.Second, m.received.Load().Unless(s.committed(m.group, st.topic)))
	return m
}

// consumes starts a consumer of the client under test and returns once it reads.
func (s *scene) consumes(at Cluster, group, topic string, handle func(string), ended func(error), reads testenv.Probe) {
	s.t.Helper()
	var unsupported atomic.Pointer[error]
	s.env.Go(func(ctx context.Context) {
		err := s.client.Consume(ctx, at, group, topic, handle)
		if errors.Is(err, errors.ErrUnsupported) {
			unsupported.Store(&err)
		}
		if ctx.Err() == nil {
			ended(err)
		}
	})
	s.env.Within("a member of a group reads before the fault", 30*time.Second, func(ctx context.Context) error {
		if unsupported.Load() != nil {
			return nil
		}
		return reads(ctx)
	})
	if err := unsupported.Load(); err != nil {
		s.env.Unsupported("consume: %v", *err)
	}
}

// sendsOn wants the client under test to send again, or still.
func (s *scene) sendsOn(st *stream, claim string, budget time.Duration) {
	s.t.Helper()
	s.env.Named("producer/resumes").Recovers(claim, st.Budget(s.env, budget), st.GoesOn())
}

// readsOn wants the member, if there is one, to have read up to the present.
func (s *scene) readsOn(m *member, claim string, budget time.Duration) {
	s.t.Helper()
	if m != nil {
		r := m.received.Load()
		s.env.Named("consumer/resumes", "producer").Recovers(claim, r.Budget(s.env, budget), r.GoesOn())
	}
}

// handlesAll wants the member to have read what a stopped stream has sent, and its group to
// have committed it.
func (s *scene) handlesAll(m *member) {
	s.t.Helper()
	if m == nil {
		return
	}
	limits := s.limits()
	limits.Repeats = ledger.Anywhere // a group promises each record at least once
	limits.AnyOrder = s.client.reorders()
	s.env.Witness("a member of a fresh group reads all of it", s.freshReads(m.of, limits))
	r := m.received.Load()
	s.env.Named("consumer/complete", "topic/stored").Within("the same member reads all that was acknowledged, in order", r.Budget(s.env, 30*time.Second), r.HasAll(limits))
	s.env.Named("consumer/commits-all", "consumer/complete").Within("its group commits all of it", 30*time.Second, r.Unless(s.committed(m.group, m.of.topic)))
}

func (s *scene) freshReads(st *stream, limits ledger.Limits) testenv.Probe {
	return func(ctx context.Context) error {
		r := st.Receiver()
		return s.freshConsumes(st.topic, r.Handle, r.HasAll(limits))(ctx)
	}
}

// freshConsumes returns the probe "a fresh group of the harness's own client reads the topic until it is
// done, and commits".
func (s *scene) freshConsumes(topic string, handle func(value string), done testenv.Probe) testenv.Probe {
	return func(ctx context.Context) error {
		return s.withOther(func(ctx context.Context, c *kgo.Client) error {
			for done(ctx) != nil {
				fetches := c.PollFetches(ctx)
				if err := fetches.Err(); err != nil {
					return fmt.Errorf("read as a member of a fresh group: %w", errors.Join(err, done(ctx)))
				}
				fetches.EachRecord(func(r *kgo.Record) { handle(s.client.form().Value(r.Value)) })
			}
			return c.CommitUncommittedOffsets(ctx)
		}, kgo.ConsumerGroup(s.env.UniqueName("witness")), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())(ctx)
	}
}

// judges registers the witness for claims about the time since a fault: another client does all
// that is asked of the client under test.
func (s *scene) judges(topic string, groups bool) {
	const value = "witness"
	stores := s.stores(topic, value)
	if !groups || !s.hasGroups() {
		s.env.Witness("a fresh client stores a record", stores)
		return
	}
	s.env.Witness("a fresh client stores a record, and reads it and commits in a fresh group", func(ctx context.Context) error {
		if err := stores(ctx); err != nil {
			return err
		}
		came := errors.New("the record has not come")
		return s.freshConsumes(topic, func(read string) {
			if read == value {
				came = nil
			}
		}, func(context.Context) error { return came })(ctx)
	})
}
