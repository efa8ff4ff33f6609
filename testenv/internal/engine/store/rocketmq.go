package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/clientcall"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
)

// RocketMQServer returns a client of the node behind a client address. A restart may change the node's own address.
func RocketMQServer(r *testenv.RocketMQ, link string) rocketmq.Server {
	s := rocketmq.Server{Limit: 20 * time.Second}
	s.Address, _ = r.Bypass(link) // A node that is down has none, and the request fails.
	s.Login.AccessKey, s.Login.SecretKey = r.Credentials()
	return s
}

// RocketMQ is a topic and a group. Its partitions are the queues of the first master, then those of the second, and so on.
type RocketMQ struct {
	// Master returns a client of the master with an ID.
	Master       func(id int) rocketmq.Server
	Topic, Group string
	// Queues is the number of queues on each master.
	Queues int
	FIFO   bool
	Form   clientcall.Form
	Keys   Keys
	// Headers has the properties. They cannot replace a key of Keys.
	Headers Headers
	// OnRead, if it is not nil, gets each message that is read back.
	OnRead func(rocketmq.Message)
}

func (s RocketMQ) String() string { return fmt.Sprintf("topic %q, group %q", s.Topic, s.Group) }

func (s RocketMQ) locate(partition int) (server rocketmq.Server, queue int) {
	return s.Master(1 + partition/s.Queues), partition % s.Queues
}

// Append implements workload.Store. On a FIFO topic, the key is the message group. A queue's messages without a key share
// one group.
func (s RocketMQ) Append(ctx context.Context, partition int, values []string) error {
	messages := make([]rocketmq.Message, len(values))
	for i, v := range values {
		key, properties := s.Keys.of(v), map[string]string{}
		for _, h := range s.Headers.of(v) {
			properties[h[0]] = h[1]
		}
		properties["KEYS"] = cmp.Or(key, properties["KEYS"])
		messages[i] = rocketmq.Message{Body: string(s.Form.Stored(v)), Properties: properties}
		if s.FIFO {
			messages[i].Group = cmp.Or(key, fmt.Sprint("reference-", partition))
		}
	}
	server, queue := s.locate(partition)
	return server.SendMessages(ctx, s.Topic, queue, messages)
}

// Read implements workload.Store. With an empty last, it returns what the queue has now.
func (s RocketMQ) Read(ctx context.Context, partition int, last string) (records []Record, err error) {
	err = s.Scan(ctx, partition, last, func(r Record) { records = append(records, r) })
	return records, err
}

// Scan is a [ScanFunc].
func (s RocketMQ) Scan(ctx context.Context, partition int, last string, read func(Record)) error {
	var offset int64
	// The loop polls until it has seen last, because the broker adds a message to its queue a moment after
	// acknowledging it.
	for hasLast := false; !hasLast; {
		server, queue := s.locate(partition)
		messages, err := server.Read(ctx, s.Topic, queue, offset)
		switch {
		case err != nil:
			return err
		case len(messages) == 0 && last == "":
			return nil
		case len(messages) == 0:
			time.Sleep(20 * time.Millisecond)
		}
		for _, m := range messages {
			value := s.Form.Value([]byte(m.Body))
			hasLast = hasLast || last != "" && value == last
			read(Record{Offset: offset, Value: value})
			offset++
			if s.OnRead != nil {
				s.OnRead(m)
			}
		}
	}
	return nil
}

// Retention returns the first master's settings by which messages leave the topic, or nil if it does not report them.
func (s RocketMQ) Retention(ctx context.Context) map[string]string {
	config, _ := s.Master(1).Config(ctx)
	maps.DeleteFunc(config, func(name, _ string) bool { return name != "fileReservedTime" && name != "diskMaxUsedSpaceRatio" })
	return config
}

// Committed returns the group's offset of each queue, or -1 where it has none. For a gRPC consumer, the broker
// advances it when it delivers a message.
func (s RocketMQ) Committed(ctx context.Context, partitions int) ([]int64, error) {
	offsets := make([]int64, partitions)
	for p := range offsets {
		server, queue := s.locate(p)
		offset, err := server.ConsumerOffset(ctx, s.Group, s.Topic, queue)
		switch {
		case errors.Is(err, rocketmq.ErrNoOffset):
			offset = -1
		case err != nil:
			return nil, err
		}
		offsets[p] = offset
	}
	return offsets, nil
}
