// Package reference is a minimal Pulsar client that appends to topics and reads them. It shares no code
// with any client under test, so its results can assign blame. It runs no goroutines.
package reference

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/pulsar/wire"
)

// retryLimit is how long after its start a call may begin another attempt.
const retryLimit = 30 * time.Second

// Client is safe for concurrent use. Its methods take a topic without partitions, or one partition.
type Client struct {
	// Brokers are the advertised addresses, as host:port.
	Brokers []string
	// Resolve returns where to connect for an advertised address.
	Resolve func(broker string) (string, error)
	// Credentials is called for each connection. Nil and "" mean no TLS and no authentication.
	Credentials func() (config *tls.Config, token string)

	producers sync.Map // topic to chan *producer, which holds the producer while it is not in use
}

type producer struct {
	conn     *conn // nil while disconnected
	name     string
	sequence uint64
}

// Append stores entries in order. A retry may store some of them twice.
func (c *Client) Append(ctx context.Context, topic string, entries ...wire.Entry) error {
	idle := make(chan *producer, 1)
	idle <- new(producer)
	stored, _ := c.producers.LoadOrStore(topic, idle)
	idle = stored.(chan *producer)
	return retry(ctx, "append to "+topic, func() error {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case p := <-idle:
			defer func() { idle <- p }()
			err := c.register(ctx, p, topic)
			if err == nil {
				entries, err = p.send(ctx, entries)
			}
			if err != nil {
				p.disconnect()
			}
			return err
		}
	})
}

func (c *Client) register(ctx context.Context, p *producer, topic string) (err error) {
	if p.conn != nil {
		return nil
	}
	if p.conn, err = c.dialOwner(ctx, topic); err != nil {
		return err
	}
	request := wire.Fields{}.WithText(wire.Topic, topic).WithUint(wire.ProducerID, 0)
	created, err := p.conn.call(ctx, wire.Command{Type: wire.Producer, Fields: request}, wire.ProducerSuccess)
	p.name = created.Text(wire.ProducerSuccessName)
	return err
}

// send returns the entries that have no receipt.
func (p *producer) send(ctx context.Context, entries []wire.Entry) ([]wire.Entry, error) {
	var frames []byte
	for _, e := range entries {
		count := uint64(len(e.Payloads))
		fields := wire.Fields{}.WithUint(wire.Handle, 0).WithUint(wire.Sequence, p.sequence).WithUint(wire.SendCount, count)
		frames = append(frames, wire.Command{Type: wire.Send, Fields: fields, Entry: e.Encode(p.name, p.sequence)}.Frame()...)
		p.sequence += count
	}
	if err := p.conn.write(ctx, frames); err != nil {
		return entries, err
	}
	for i := range entries {
		if _, err := p.conn.await(ctx, wire.SendReceipt); err != nil {
			return entries[i:], err
		}
	}
	return nil, nil
}

func (p *producer) disconnect() {
	if p.conn != nil {
		p.conn.Close()
		p.conn = nil
	}
}

// Disconnect closes all connections, after the attempts that use them. A later call reconnects.
func (c *Client) Disconnect() {
	for _, stored := range c.producers.Range {
		idle := stored.(chan *producer)
		p := <-idle
		p.disconnect()
		idle <- p
	}
}

// Position identifies an entry.
type Position struct{ Ledger, Entry int64 }

func position(id wire.Fields) Position {
	return Position{int64(id.Uint(wire.IDLedger)), int64(id.Uint(wire.IDEntry))}
}

func (p Position) before(q Position) bool {
	return p.Ledger < q.Ledger || p.Ledger == q.Ledger && p.Entry < q.Entry
}

// Message is a stored message. The messages of a batch share their position.
type Message struct {
	Position
	Payload []byte
}

// Read returns all messages that were stored before the call. An entry that cannot be decoded is its
// producer's bug and not the broker's, so it is returned as a message whose payload is the reason.
func (c *Client) Read(ctx context.Context, topic string) (messages []Message, err error) {
	err = retry(ctx, "read "+topic, func() error {
		from, err := c.dialOwner(ctx, topic)
		if err != nil {
			return err
		}
		defer from.Close()
		messages, err = from.readAll(ctx, topic)
		return err
	})
	return messages, err
}

// ReaderPrefix begins the names of the non-durable subscriptions of [Client.Read].
const ReaderPrefix = "brokerfault-reader-"

func (c *conn) readAll(ctx context.Context, topic string) ([]Message, error) {
	earliest := wire.Fields{}.WithUint(wire.IDLedger, math.MaxUint64).WithUint(wire.IDEntry, math.MaxUint64)
	subscribe := wire.Fields{}.WithText(wire.Topic, topic).WithText(wire.SubscribeName, ReaderPrefix+rand.Text()).
		WithUint(wire.SubscribeType, 0).WithUint(wire.SubscribeConsumer, 0).WithUint(wire.SubscribeDurable, 0).WithBytes(wire.SubscribeStart, earliest)
	if _, err := c.call(ctx, wire.Command{Type: wire.Subscribe, Fields: subscribe}, wire.Success); err != nil {
		return nil, err
	}
	end, err := c.call(ctx, wire.Command{Type: wire.LastID, Fields: wire.Fields{}.WithUint(wire.Handle, 0)}, wire.LastIDResponse)
	last := position(end.Nested(wire.LastIDResponseID))
	if err != nil || last.Entry < 0 {
		return nil, err
	}
	if err := c.write(ctx, wire.Command{Type: wire.Flow, Fields: wire.Fields{}.WithUint(wire.Handle, 0).WithUint(wire.FlowPermits, 1<<30)}.Frame()); err != nil {
		return nil, err
	}
	var messages []Message
	var decoder wire.Decoder
	for at := (Position{-1, -1}); at.before(last); {
		m, err := c.await(ctx, wire.Message)
		if err != nil {
			return nil, fmt.Errorf("after %d messages: %w", len(messages), err)
		}
		next := position(m.Nested(wire.MessageID))
		if !at.before(next) {
			continue // the broker has rewound its cursor
		}
		at = next
		payloads, err := decoder.Decode(m.Entry)
		if err != nil {
			payloads = [][]byte{[]byte(err.Error())}
		}
		for _, payload := range payloads {
			messages = append(messages, Message{at, payload})
		}
	}
	return messages, nil
}

func retry(ctx context.Context, what string, attempt func() error) error {
	began := time.Now()
	for pause := 20 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		err := attempt()
		if err == nil {
			return nil
		}
		if time.Since(began) > retryLimit {
			return fmt.Errorf("%s: %w", what, err)
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s: %w: %w", what, ctx.Err(), err)
		case <-time.After(pause):
		}
	}
}
