package rocketmqtest

import (
	"context"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance"
)

// readsReplica reports whether the client can consume without the master. Queue locks and the proxy's receives need the
// master.
func (c Client) readsReplica() bool { return c.Remoting && !c.Ordered && c.Consume != nil }

// killMaster kills the master while its replica has unread messages.
func (d *driver) killMaster(r *conformance.Run) {
	master := d.broker.BrokerNode()
	if !d.client.readsReplica() {
		r.Inject(master.Kill())
		r.Do(conformance.Last(3 * time.Second))
		return
	}
	var backlog []rocketmq.Message
	replicated := func(ctx context.Context) error {
		copies, err := d.serverAt(hooks.OfRocketMQ(d.broker).ReplicaAddress(1)).Read(ctx, d.topic, 0, 0)
		if err == nil && len(copies) < len(backlog) {
			err = fmt.Errorf("the replica has %d of %d messages", len(copies), len(backlog))
		}
		return err
	}
	r.Inject(master.Cut())
	r.Inject(testenv.Fault{Name: "the consumer falls behind", Bites: replicated, Apply: func(ctx context.Context) (err error) {
		if err = r.Append(ctx, 10); err != nil {
			return err
		}
		for err == nil && d.unhandled(backlog) < 10 {
			backlog, err = d.server().Read(ctx, d.topic, 0, 0)
		}
		return err
	}})
	r.Inject(master.Kill())
	defer r.ResetWitness()
	d.env.WitnessUnderFault("the reference client reads the replica", testenv.Independent(replicated))
	r.Await(check.ReplicaIsRead, conformance.Succeeds(func(context.Context) error {
		if n := d.unhandled(backlog); n > 0 {
			return fmt.Errorf("%d replicated messages are not handled", n)
		}
		return nil
	}))
}

func (d *driver) unhandled(messages []rocketmq.Message) (n int) {
	for _, m := range messages {
		if _, delivered := d.handled.Load(d.value(m)); !delivered {
			n++
		}
	}
	return n
}
