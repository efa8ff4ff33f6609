package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
)

// RocketMQServer returns a client of the node behind a client address. A restart may change the node's own address.
func RocketMQServer(r *testenv.RocketMQ, link string) rocketmq.Server {
	s := rocketmq.Server{Limit: 20 * time.Second}
	s.Address, _ = r.Bypass(link) // A node that is down has none, and the request fails.
	s.Login.AccessKey, s.Login.SecretKey = r.Credentials()
	return s
}

// RocketMQMasters returns [RocketMQ.Master] for the first n masters. The connections are closed when the test ends.
func RocketMQMasters(env *testenv.Env, r *testenv.RocketMQ, n int) func(id int) rocketmq.Server {
	pools := make([]rocketmq.Pool, n)
	for i := range pools {
		env.CloseAtEnd("the reference client", pools[i].Close)
	}
	return func(id int) rocketmq.Server {
		server := RocketMQServer(r, hooks.OfRocketMQ(r).NodeAddress(id))
		server.Pool = &pools[id-1]
		return server
	}
}

// RocketMQ is a [Topic] with a group. Its partitions are the queues of the first master, then those of the second, and so on.
type RocketMQ struct {
	// Master returns a client of the master with an ID.
	Master       func(id int) rocketmq.Server
	Topic, Group string
	// Queues is the number of queues on each master. Zero means that all are on the first.
	Queues int
	FIFO   bool
	Encoding
	// IndexesKeys says that a message has its key as the property KEYS, which then replaces a header of that name.
	IndexesKeys bool
	// UsesProxy reports whether the group's consumers use the proxy. Nil means that they do not.
	UsesProxy func() bool
	// Skips, if it is not nil, reports whether a read leaves a message out.
	Skips func(rocketmq.Message) bool
	// OnRead, if it is not nil, gets each message that is read back.
	OnRead func(rocketmq.Message)
}

func (s RocketMQ) String() string { return fmt.Sprintf("topic %q, group %q", s.Topic, s.Group) }

func (s RocketMQ) locate(partition int) (server rocketmq.Server, queue int) {
	queues := cmp.Or(s.Queues, math.MaxInt)
	return s.Master(1 + partition/queues), partition % queues
}

// Append implements [Topic]. On a FIFO topic, the key is the message group. A queue's messages without a key share
// one group.
func (s RocketMQ) Append(ctx context.Context, partition int, values []string) error {
	const maxMessages = 1000
	server, queue := s.locate(partition)
	convert := func(m message) rocketmq.Message { return s.messageOf(m, partition) }
	return appendBatches(s.Encoding, values, maxMessages, convert, func(batch []rocketmq.Message) error {
		err := server.SendMessages(ctx, s.Topic, queue, batch)
		switch {
		case errors.Is(err, rocketmq.ErrTooLarge):
			return tooLarge(err, "maxMessageSize")
		case errors.Is(err, rocketmq.ErrProperties):
			return &RejectionError{Cause: err, Remedy: "let Headers return other properties"}
		}
		return err
	})
}

func (s RocketMQ) messageOf(m message, partition int) rocketmq.Message {
	converted := rocketmq.Message{Body: string(m.value), Properties: map[string]string{}}
	for _, h := range m.headers {
		converted.Properties[h[0]] = h[1]
	}
	if s.IndexesKeys && m.key != "" {
		converted.Properties["KEYS"] = m.key
	}
	if s.FIFO {
		converted.Group = cmp.Or(m.key, fmt.Sprint("reference-", partition))
	}
	return converted
}

// Start implements [Log].
func (s RocketMQ) Start(ctx context.Context, partition int) (int64, error) {
	server, queue := s.locate(partition)
	return server.MinOffset(ctx, s.Topic, queue)
}

// Scan polls until it has seen last, because the broker adds a message to its queue a moment after acknowledging it.
// With an empty last, it reads until the queue has no further message.
func (s RocketMQ) Scan(ctx context.Context, partition int, last string, read func(Record)) error {
	_, err := s.ScanFrom(ctx, partition, 0, last, read)
	return err
}

// ScanFrom implements [Log].
func (s RocketMQ) ScanFrom(ctx context.Context, partition int, from int64, last string, read func(Record)) (int64, error) {
	at := Cursor{Next: from}
	for hasLast := false; !hasLast; {
		before := at.Next
		err := s.Follow(ctx, partition, &at, func(r Record) {
			hasLast = hasLast || last != "" && r.Value == last
			read(r)
		})
		switch {
		case err != nil:
			return 0, err
		case at.Next == from && from > 0:
			return 0, ErrShortened
		case at.Next == before && last == "":
			return at.Next, nil
		case at.Next == before:
			time.Sleep(20 * time.Millisecond)
		}
	}
	return at.Next, nil
}

// Follow implements [Topic].
func (s RocketMQ) Follow(ctx context.Context, partition int, at *Cursor, read func(Record)) error {
	server, queue := s.locate(partition)
	return server.Scan(ctx, s.Topic, queue, at.Next, func(m rocketmq.Message) {
		if s.Skips == nil || !s.Skips(m) {
			read(s.record(at.Next, "", []byte(m.Body)))
		}
		at.Next++
		if s.OnRead != nil {
			s.OnRead(m)
		}
	})
}

// Members returns the client IDs of the group's remoting consumers.
func (s RocketMQ) Members(ctx context.Context) ([]string, error) {
	return s.Master(1).Members(ctx, s.Group)
}

// Withholds returns "", because the broker does not show that state.
func (RocketMQ) Withholds(context.Context, int) (string, error) { return "", nil }

// Promises implements [Topic].
func (s RocketMQ) Promises() Promises { return Promises{AnyOrder: !s.FIFO} }

// HidesDelivered is true only for the consumers of the proxy. Those of the remoting protocol keep their own position.
func (s RocketMQ) HidesDelivered() bool { return s.UsesProxy != nil && s.UsesProxy() }

// Retention returns the first master's settings by which messages leave the topic, or nil if it does not report them.
func (s RocketMQ) Retention(ctx context.Context) map[string]string {
	config, _ := s.Master(1).Config(ctx)
	maps.DeleteFunc(config, func(name, _ string) bool { return name != "fileReservedTime" && name != "diskMaxUsedSpaceRatio" })
	return config
}

// Committed returns the group's offset of each queue, or -1 where it has none. For a gRPC consumer, the broker
// advances it when it delivers a message.
func (s RocketMQ) Committed(ctx context.Context, partitions int) ([]int64, error) {
	return ReadEach(ctx, partitions, func(ctx context.Context, p int) (int64, error) {
		server, queue := s.locate(p)
		offset, err := server.ConsumerOffset(ctx, s.Group, s.Topic, queue)
		if errors.Is(err, rocketmq.ErrNoOffset) {
			return -1, nil
		}
		return offset, err
	})
}
