package numbered

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/report"
)

// burstSends exceeds the default buffers of pulsar-client-go and sarama. A client without a buffer makes a request for each message,
// so it gets unbufferedBurstSends.
const burstSends, unbufferedBurstSends = 1500, 100

// SendFunc publishes one message to a topic, and returns once the broker has acknowledged it or the send has failed. It is
// called concurrently. Its context has no deadline, so add the timeout that your service has.
type SendFunc = func(ctx context.Context, value []byte) error

// RequireDelivery is the whole crash test of a producer of the topic. open creates the producer, and returns its closer, which may
// be nil. As with [testenv.Env.Busy], open is called again for a witness.
//
// The producer keeps sending numbered messages. It first meets the triggers, such as the fault of an incident, and then these:
//
//   - The broker accepts connections and closes them, once while the producer is busy and once while it is idle.
//   - Kafka rejects one request as too large, so that even a producer with endless retries has an error to report.
//   - The network is cut until the producer gives up its sends, or for 15 s.
//   - The response to a message is lost, after the broker has stored that message.
//   - The network is slow, and 1,500 concurrent sends fill the producer's buffer. Lower the buffer's limit if it takes more.
//   - The broker is restarted, unless the case is [testenv.Case.Concurrent] or the broker is attached.
//   - In a cluster that may be restarted, the node that has the topic is killed, and stays down until the producer has failed over.
//     Kafka needs three brokers for that, and Pulsar and RocketMQ two.
//   - The open connections go silent.
//
// A send may fail during a fault. After each one, the producer has to work steadily again within 75 s, or 150 s of silence, and
// the topic has to pass [Topic.RequireStored]. A Kafka producer that is not idempotent may store a retry twice, unless the
// [Spec] has ExactlyOnce. The first failure ends the test, and a pass logs the faults that the producer has survived.
func (t *Topic) RequireDelivery(open func() (send SendFunc, producer io.Closer, err error), triggers ...testenv.Fault) {
	all, _ := t.backend.Nodes()
	d := &deliveryTest{Topic: t, cluster: all}
	d.owners.Test.Helper()
	if open == nil {
		d.owners.Reject("RequireDelivery needs a function that opens the producer")
	}
	if active := d.owners.Faults.Blocker(); active != nil {
		d.owners.Reject("RequireDelivery injects faults of its own, but %s", active.LeftActive())
	}
	d.start(open)
	for _, f := range triggers {
		d.survive(f.Name, d.client, f)
	}
	once := d.client.Rounds(1)
	keepsConnections := d.keepsConnections()
	if keepsConnections {
		d.survive("closed connections", d.client, d.cluster.AcceptAndClose())
	} else {
		d.owners.Judge.LeftOut(check.ProducerResumes.ID, "the producer connects for each send, so it met no lost response or silence")
		d.survive("closed connections", once, d.cluster.AcceptAndClose())
	}
	if rejection, canReject := d.backend.Rejection(); canReject && !d.spec.OnlyQueues {
		d.survive("a rejected request", once, rejection)
	}
	d.step("a long outage", d.outlastRetries)
	if keepsConnections {
		d.survive("a lost response", once, d.lostResponse())
	}
	d.step("latency with a burst of sends", d.absorbBurst)
	ownsBroker := !d.owners.Case.Concurrent && !d.nodes.IsAttached()
	if ownsBroker {
		d.survive("a restart of the broker", once, d.cluster.Restart())
	}
	if ownsBroker && !d.owners.Judge.HasFailures() {
		d.failOver()
	}
	if keepsConnections {
		d.outlast("silent connections", waits.Silence, d.cluster.SilenceConnections())
	}
	d.conclude()
}

// deliveryTest is one call of [Topic.RequireDelivery].
type deliveryTest struct {
	*Topic
	// cluster selects all nodes of the broker.
	cluster *testenv.Broker
	client  *testenv.BusyClient
	// send sends a new message with the producer under test, and never with its witness.
	send testenv.Probe
	// returned counts the sends that have ended.
	returned atomic.Int64
	// hasSeenError says that a send has returned an error.
	hasSeenError atomic.Bool
	// survived names the faults so far.
	survived []string
}

// start opens the producer, and returns once it sends steadily.
func (d *deliveryTest) start(open func() (SendFunc, io.Closer, error)) {
	d.owners.Test.Helper()
	var first sync.Once
	d.client = d.env.Busy(func() (testenv.Probe, io.Closer, error) {
		send, producer, err := open()
		if err != nil || send == nil {
			return nil, producer, err
		}
		call := func(ctx context.Context) error {
			err := d.Send(func(value []byte) error { return send(ctx, value) })
			d.returned.Add(1)
			if err != nil {
				d.hasSeenError.Store(true)
			}
			return err
		}
		first.Do(func() { d.send = call })
		return call, producer, nil
	})
	d.hasSeenError.Store(false)
	d.forcesRetries = true
}

// step runs the steps of one fault, unless a check has failed. It reads the topic back, so that a failure follows its own fault.
func (d *deliveryTest) step(name string, steps func()) {
	d.owners.Test.Helper()
	if d.owners.Judge.HasFailures() {
		return
	}
	steps()
	d.RequireStored()
	d.survived = append(d.survived, name)
}

func (d *deliveryTest) survive(name string, client *testenv.BusyClient, f testenv.Fault) {
	d.owners.Test.Helper()
	d.step(name, func() {
		d.owners.Test.Helper()
		client.Survives(time.Duration(waits.Resend), f)
	})
}

// outlast requires the recovery while a fault is active, and then heals the fault.
func (d *deliveryTest) outlast(name string, budget waits.Wait, f testenv.Fault) {
	d.owners.Test.Helper()
	d.step(name, func() {
		d.owners.Test.Helper()
		injected := d.env.Inject(f.Lasting())
		d.client.Recovers(time.Duration(budget))
		injected.Heal()
	})
}

func (d *deliveryTest) conclude() {
	d.owners.Test.Helper()
	if d.owners.Judge.HasFailures() {
		return
	}
	if !d.hasSeenError.Load() && !d.spec.OnlyQueues {
		d.owners.Judge.LeftOut(check.TopicNoLoss.ID, "no send has failed, so the case has not seen the producer report an error")
	}
	d.owners.Record.Say("passed", "no acknowledged message of %q was lost in %s", d.Name, strings.Join(d.survived, "; "))
}

// betweenSends calls act while no send is in progress.
func (d *deliveryTest) betweenSends(ctx context.Context, act testenv.Probe) error {
	clients := d.owners.Busy.All()
	calls := clients[len(clients)-1]
	calls.SetPaused(true)
	defer calls.SetPaused(false)
	if _, err := poll.Until(ctx, poll.Options{Budget: d.scaled(waits.Resend)}, calls.Returned); err != nil {
		return err
	}
	return act(ctx)
}

// keepsConnections reports whether the producer stays connected between its sends.
func (d *deliveryTest) keepsConnections() bool {
	isDisconnected := func() bool {
		_, open := d.cluster.ConnectionCounts()
		return open == 0
	}
	return d.betweenSends(d.env.Context(), func(ctx context.Context) error {
		if _, holds := d.run(ctx, goal{holds: isDisconnected, budget: d.scaled(waits.Idle)}); !holds {
			return errors.New("the producer is connected")
		}
		return nil
	}) != nil
}

// lostResponse returns a fault that takes effect once the broker has stored a message whose response cannot arrive.
func (d *deliveryTest) lostResponse() testenv.Fault {
	f := d.cluster.CutToClients()
	cut, isCut := f.Apply, f.Bites
	var before atomic.Int64
	count := func(ctx context.Context) (int64, error) {
		partitions, err := d.Read(ctx)
		return int64(len(slices.Concat(partitions...))), err
	}
	f.Name = "the response to a send is lost"
	f.Apply = func(ctx context.Context) error {
		return d.betweenSends(ctx, func(ctx context.Context) error {
			n, err := count(ctx)
			if err != nil {
				return err
			}
			before.Store(n)
			return cut(ctx)
		})
	}
	f.Bites = poll.InOrder(isCut, func(ctx context.Context) error {
		n, err := count(ctx)
		if err == nil && n <= before.Load() {
			return errors.New("the broker has stored no message since its responses are dropped")
		}
		return err
	})
	return f
}

// outlastRetries cuts the network until a send has ended without a response, because a producer may hide only that error.
func (d *deliveryTest) outlastRetries() {
	d.owners.Test.Helper()
	injected := d.env.Inject(d.cluster.Cut())
	before := d.returned.Load()
	const sends = 2 // The first one may have got its response before the cut.
	d.await(goal{budget: d.scaled(waits.Outage)})
	d.await(goal{budget: d.scaled(aim.OutlastService - waits.Outage), holds: func() bool { return d.returned.Load() >= before+sends }})
	injected.Heal()
	d.client.Recovers(time.Duration(waits.Resend))
}

// absorbBurst makes many sends concurrently while the network is slow.
func (d *deliveryTest) absorbBurst() {
	d.owners.Test.Helper()
	size := int64(burstSends)
	if d.traits.SendsSingly {
		size = unbufferedBurstSends
	}
	var returned, failed atomic.Int64
	var firstError atomic.Pointer[error]
	send := func(ctx context.Context) {
		defer returned.Add(1)
		if err := d.send(ctx); err != nil {
			firstError.CompareAndSwap(nil, &err)
			failed.Add(1)
		}
	}
	haveReturned := func() bool { return returned.Load() == size }
	injected := d.env.Inject(d.cluster.Latency(waits.BurstLatency))
	d.env.Note("%d sends begin concurrently", size)
	for range size {
		d.env.Go(send)
	}
	d.await(goal{holds: haveReturned, budget: waits.Burst})
	injected.Heal()
	// A producer may work off the burst slowly. The checks that follow report one that has stopped.
	d.await(goal{holds: haveReturned, budget: d.scaled(check.ProducerLimit), remaining: func() int { return int(size - returned.Load()) }})
	d.owners.Faults.Clock.Restart("end of the burst")
	d.client.Recovers(time.Duration(waits.Resend))
	var err error
	if n := failed.Load(); n > 0 {
		err = fmt.Errorf("%d of %d sends failed, the first with: %w", n, size, *firstError.Load())
	}
	defer d.owners.Judge.WithWitness("", nil)() // The witness would close the producer, which has further faults to meet.
	report.Reporter{T: d.owners.Test, Env: d.env}.Conclude(check.ProducerAbsorbsBurst, err)
}

// failOver kills the node that has most of the topic's messages, if the cluster has another one to take over.
func (d *deliveryTest) failOver() {
	d.owners.Test.Helper()
	if !d.backend.CanFailOver() {
		return
	}
	var node *testenv.Broker
	var err error
	d.awaitThat(waits.Resend, func() bool {
		ctx, cancel := d.limited(check.UsualLimit)
		defer cancel()
		var partitions [][]string
		if partitions, err = d.Read(ctx); err != nil {
			return false
		}
		sizes := seq.Map(partitions, func(values []string) int { return len(values) })
		node, err = d.backend.NodeOf(ctx, slices.Index(sizes, slices.Max(sizes)))
		return err == nil
	})
	if err != nil {
		d.owners.Reject("RequireDelivery: find the node of %q for a failover: %v", d.Name, err)
	}
	d.outlast("a failover", waits.Resend, node.Kill())
}
