package rocketmqpop

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"
	"uuid"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/ledger"
)

// popRequest has the parameters of a pop. The zero value pops up to 32 messages with a new attempt
// ID, makes them invisible for 30 s, and waits for the minimum time that the proxy accepts.
type popRequest struct {
	attempt   string
	batch     int32
	invisible time.Duration
	wait      time.Duration
	renewed   bool
}

const (
	longInvisible = 30 * time.Second
	shortPoll     = time.Second
)

// pop pops messages. It is no error if none arrive in time.
func (p *popper) pop(ctx context.Context, o popRequest) ([]*v2.Message, error) {
	if o.attempt == "" {
		o.attempt = uuid.New().String()
	}
	if o.batch == 0 {
		o.batch = 32
	}
	if o.invisible == 0 {
		o.invisible = longInvisible
	}
	if o.wait == 0 {
		o.wait = shortPoll
	}
	ctx, cancel := context.WithTimeout(p.withClientID(ctx), o.wait+10*time.Second)
	defer cancel()
	stream, err := p.client.ReceiveMessage(ctx, &v2.ReceiveMessageRequest{
		Group:            p.group,
		MessageQueue:     &v2.MessageQueue{Topic: p.topic, Broker: &v2.Broker{Endpoints: p.endpoints}},
		FilterExpression: everything, BatchSize: o.batch, AttemptId: &o.attempt, AutoRenew: o.renewed,
		InvisibleDuration: durationpb.New(o.invisible), LongPollingTimeout: durationpb.New(o.wait),
	})
	if err != nil {
		return nil, fmt.Errorf("pop: %w", err)
	}
	var found []*v2.Message
	for {
		response, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return found, nil
		}
		if err != nil {
			return nil, fmt.Errorf("pop: %w", err)
		}
		if message := response.GetMessage(); message != nil {
			found = append(found, message)
		}
		if s := response.GetStatus(); s != nil && s.GetCode() != v2.Code_MESSAGE_NOT_FOUND {
			if err := statusError(s, nil); err != nil {
				return nil, fmt.Errorf("pop: %w", err)
			}
		}
	}
}

func (p *popper) ack(ctx context.Context, messages ...*v2.Message) error {
	request := &v2.AckMessageRequest{Group: p.group, Topic: p.topic}
	for _, m := range messages {
		request.Entries = append(request.Entries, &v2.AckMessageEntry{
			MessageId: m.GetSystemProperties().GetMessageId(), ReceiptHandle: m.GetSystemProperties().GetReceiptHandle(),
		})
	}
	ctx, cancel := context.WithTimeout(p.withClientID(ctx), 10*time.Second)
	defer cancel()
	response, err := p.client.AckMessage(ctx, request)
	if err := statusError(response.GetStatus(), err); err != nil {
		return fmt.Errorf("acknowledge: %w", err)
	}
	return nil
}

// changeInvisible makes a message visible again after this time, and stores the new receipt handle in the message.
func (p *popper) changeInvisible(ctx context.Context, m *v2.Message, after time.Duration) error {
	ctx, cancel := context.WithTimeout(p.withClientID(ctx), 10*time.Second)
	defer cancel()
	response, err := p.client.ChangeInvisibleDuration(ctx, &v2.ChangeInvisibleDurationRequest{
		Group: p.group, Topic: p.topic, ReceiptHandle: m.GetSystemProperties().GetReceiptHandle(),
		MessageId: m.GetSystemProperties().GetMessageId(), InvisibleDuration: durationpb.New(after),
	})
	if err := statusError(response.GetStatus(), err); err != nil {
		return fmt.Errorf("change the invisible time: %w", err)
	}
	m.SystemProperties.ReceiptHandle = &response.ReceiptHandle
	return nil
}

// consume pops, handles and acknowledges messages until the test ends. It pauses between two pops, because a broker
// that repeats a batch would otherwise keep a CPU busy.
func (f *fixture) consume(p *popper, o popRequest, handle func(*v2.Message)) {
	f.env.Go(func(ctx context.Context) {
		for ctx.Err() == nil {
			got, err := p.pop(ctx, o)
			for _, m := range got {
				handle(m)
			}
			if len(got) > 0 {
				err = p.ack(ctx, got...)
			}
			if err != nil {
				_, _ = fmt.Fprintln(f.env.Log("consumer"), err)
			}
			pause(ctx, 100*time.Millisecond)
		}
	})
}

// consumesAll begins to consume, and returns the probe "each of these messages has arrived".
func (f *fixture) consumesAll(p *popper, want ...int) testenv.Probe {
	var sent ledger.Ledger
	for _, n := range want {
		sent.Acknowledged("", n)
	}
	read := sent.Reader()
	f.consume(p, popRequest{}, func(m *v2.Message) { read.Read("", numbers([]*v2.Message{m})[0]) })
	return func(context.Context) error {
		return read.Check(ledger.Limits{Repeats: ledger.Anywhere, AnyOrder: true})
	}
}

func numbers(messages []*v2.Message) []int {
	var all []int
	for _, m := range messages {
		all = append(all, numberOf(string(m.GetBody())))
	}
	return all
}

// finds returns the probe "a pop finds exactly these messages, in this order". The probe acknowledges them.
func (p *popper) finds(o popRequest, want ...int) testenv.Probe {
	return func(ctx context.Context) error {
		got, err := p.pop(ctx, o)
		if err != nil {
			return err
		}
		if err := same(want, numbers(got)); err != nil {
			return err
		}
		return p.ack(ctx, got...)
	}
}

// findsNothing is the probe "a pop of a new attempt gets nothing until its poll ends". At the end
// of a wait it sends no further pop, because the proxy rejects a poll that would exceed the
// deadline.
func (p *popper) findsNothing(ctx context.Context) error {
	if end, bounded := ctx.Deadline(); bounded && time.Until(end) < shortPoll+time.Second {
		<-ctx.Done()
		return ctx.Err()
	}
	return p.popsNothing(ctx, popRequest{})
}

func (p *popper) popsNothing(ctx context.Context, o popRequest) error {
	got, err := p.pop(ctx, o)
	if err != nil {
		return err
	}
	return same(nil, numbers(got))
}
