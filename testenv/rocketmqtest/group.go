package rocketmqtest

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/network/rawgrpc"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
)

func (d *driver) createGroup(ctx context.Context) error {
	err := d.broker.CreateGroup(ctx, testenv.RocketMQGroup{
		Name:       d.group,
		Orderly:    d.client.Ordered,
		MaxRetries: d.retries,
		Backoff:    time.Second,
	})
	if err != nil || !d.client.Remoting {
		return err
	}
	// The retry topic is created here. Otherwise the first heartbeat would create it, and the consumer would find it up
	// to 50 s later.
	return d.broker.CreateTopic(ctx, d.topicSpec("%RETRY%"+d.group, 1))
}

// Members returns the size of a remoting group. For gRPC, whose members do not divide the queues, it counts the running
// calls of Consume.
func (d *driver) Members(ctx context.Context) (int, error) {
	if !d.client.Remoting {
		return int(d.consuming.Load()), nil
	}
	ids, err := d.server().Members(ctx, d.group)
	for _, id := range ids {
		d.members.Store(id, true)
	}
	return len(ids), err
}

// Evict releases the locks that orderly remoting consumers have left behind.
func (d *driver) Evict(ctx context.Context) (err error) {
	for id := range d.members.Range {
		err = errors.Join(err, d.server().Unlock(ctx, d.group, id.(string), d.topic, d.queues))
	}
	return err
}

// Committed returns nil for a gRPC client whose acknowledgements are not watched.
func (d *driver) Committed(ctx context.Context, queues int) (offsets []int64, err error) {
	committed := d.storedOffset
	switch {
	case d.acks != nil:
		committed = d.acknowledgedOffset
	case !d.client.Remoting:
		return nil, nil
	case d.client.Ordered:
		if _, err := d.Members(ctx); err != nil { // This records the members for Evict.
			return nil, err
		}
	}
	offsets = make([]int64, queues)
	for queue := range offsets {
		if offsets[queue], err = committed(ctx, queue); err != nil {
			return nil, err
		}
	}
	return offsets, nil
}

// storedOffset returns a remoting consumer's offset. Such a consumer sends a failed message back to the
// broker and commits past it, so that message counts as uncommitted until its handler succeeds.
func (d *driver) storedOffset(ctx context.Context, queue int) (int64, error) {
	offset, err := d.server().ConsumerOffset(ctx, d.group, d.topic, queue)
	if errors.Is(err, rocketmq.ErrNoOffset) {
		return 0, nil
	}
	var failed []string
	for value, succeeded := range d.handled.Range {
		if !succeeded.(bool) {
			failed = append(failed, value.(string))
		}
	}
	if err != nil || len(failed) == 0 {
		return offset, err
	}
	messages, err := d.server().Read(ctx, d.topic, queue, 0)
	if i := slices.IndexFunc(messages, func(m rocketmq.Message) bool { return slices.Contains(failed, d.value(m)) }); i >= 0 {
		offset = min(offset, int64(i))
	}
	return offset, err
}

// acknowledgements records what a gRPC consumer has acknowledged. The broker's offset only shows what was delivered.
type acknowledgements struct {
	ids sync.Map
	// offsets has the latest result of acknowledgedOffset for each queue.
	offsets sync.Map
}

// watchAcks records the acknowledgements that reach the proxy. Its rule must precede those of faults.
func (d *driver) watchAcks() {
	if d.client.Remoting {
		return
	}
	d.acks = &acknowledgements{}
	d.broker.Intercept().Add(&testenv.RelayRule{Method: rocketmq.AckMessage, Matches: func(c testenv.RelayCall) bool {
		for _, id := range rocketmq.Acknowledged(rawgrpc.Call(c)) {
			d.acks.ids.Store(id, true)
		}
		return false
	}})
}

// acknowledgedOffset returns the offset of the first unacknowledged message. If a later message was acknowledged
// although its handler failed, the result is past that message, so that the gap does not hide the error.
func (d *driver) acknowledgedOffset(ctx context.Context, queue int) (int64, error) {
	latest, _ := d.acks.offsets.Load(queue)
	offset, _ := latest.(int64)
	messages, err := d.server().Read(ctx, d.topic, queue, offset)
	from, pastFailed := offset, int64(0)
	for i, m := range messages {
		at := from + int64(i)
		if _, acknowledged := d.acks.ids.Load(m.ID); !acknowledged {
			continue
		}
		if at == offset {
			offset++
		}
		if succeeded, delivered := d.handled.Load(d.value(m)); delivered && !succeeded.(bool) {
			pastFailed = at + 1
		}
	}
	d.acks.offsets.Store(queue, offset)
	return max(offset, pastFailed), err
}
