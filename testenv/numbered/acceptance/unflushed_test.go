package acceptance

import (
	"context"
	"runtime/pprof"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/clients/casetest"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// publisher is a service that reports each message as sent once it has queued it.
type publisher struct {
	// closes says that its function flushes and closes the producer.
	closes bool
	// outbox, if set, takes the messages in place of the producer. The case relays them.
	outbox chan []byte
	// sent counts its messages.
	sent *atomic.Int64
}

// run is one instance. Its producer keeps all messages until the redeployment is healed, unless the function flushes it.
func (p publisher) run(ctx context.Context, c compactedCase, healed *atomic.Bool) error {
	client, err := casetest.NewClient(c.t, c.kafka, kgo.DefaultProduceTopic(c.orders.Name), kgo.ManualFlushing())
	if err != nil {
		return err
	}
	c.env.CloseAtEnd("the producer", client.Close)
	if err := client.Ping(ctx); err != nil {
		return err
	}
	flushing := c.env.Context()
	if p.closes {
		flushing = ctx
	}
	go func() {
		for poll.Sleep(flushing, moment) {
			if healed.Load() {
				_ = client.Flush(flushing) // RequireStored reports a message that is missing.
			}
		}
	}()
	for poll.Sleep(ctx, moment) {
		_ = c.orders.Send(func(value []byte) error {
			if p.outbox != nil {
				p.outbox <- value
			} else {
				client.Produce(context.WithoutCancel(ctx), kgo.SliceRecord(value), nil)
			}
			return nil
		})
		p.sent.Add(1)
	}
	if !p.closes {
		return nil
	}
	defer client.Close()
	return client.Flush(c.env.Context())
}

func (p publisher) steps(c compactedCase) {
	var healed atomic.Bool
	p.sent = new(atomic.Int64)
	service := c.env.RunService(func(ctx context.Context) error { return p.run(ctx, c, &healed) })
	c.env.Go(func(ctx context.Context) {
		for poll.Sleep(ctx, 3*time.Second) {
			for range len(p.outbox) {
				value := <-p.outbox
				_ = c.write(value, value) // RequireStored reports a message that is missing.
			}
		}
	})
	require.Eventually(c.t, func() bool { return p.sent.Load() > 3 }, budget, moment)
	redeploy := service.Redeploy()
	heal := redeploy.Heal
	redeploy.Heal = func(ctx context.Context) error {
		healed.Store(true)
		return heal(ctx)
	}
	c.env.Inject(redeploy)
	c.orders.RequireStored()
}

func TestServiceHasToFlushBeforeItReturns(t *testing.T) {
	t.Parallel()
	queues := numbered.Spec{OnlyQueues: true}
	runScripted(t, map[string]scriptedCase{
		"it leaves its producer open": {spec: queues, fails: "only after the service had stopped", steps: publisher{}.steps},
		"it closes its producer":      {spec: queues, steps: publisher{closes: true}.steps},
		"its outbox survives":         {spec: queues, steps: publisher{closes: true, outbox: make(chan []byte, 10_000)}.steps},
	})
}

// publishing returns the steps of a case that stops a service once, whose function sends through a producer.
func publishing(stop func(*testenv.Service) testenv.Fault, run func(context.Context, compactedCase)) func(compactedCase) {
	return func(c compactedCase) {
		service := c.env.RunService(func(ctx context.Context) error {
			run(ctx, c)
			return nil
		})
		time.Sleep(7 * time.Second)
		c.env.Inject(stop(service))
		time.Sleep(time.Second)
		c.orders.RequireStored()
	}
}

// queueAll queues messages until the instance is stopped.
func queueAll(ctx context.Context, c compactedCase, client *kgo.Client) {
	for poll.Sleep(ctx, moment) {
		_ = c.orders.Send(func(value []byte) error {
			client.Produce(context.WithoutCancel(ctx), kgo.SliceRecord(value), nil)
			return nil
		})
	}
}

// buffering returns a service with a buffer, which passes its last flush to atEnd.
func buffering(linger time.Duration, atEnd func(flush func())) func(context.Context, compactedCase) {
	return func(ctx context.Context, c compactedCase) {
		client := c.newProducer(kgo.ProducerLinger(linger))
		pprof.Do(ctx, pprof.Labels("endpoint", "orders"), func(context.Context) { queueAll(ctx, c, client) })
		atEnd(func() { _ = client.Flush(context.WithoutCancel(ctx)) })
	}
}

func TestWhatAProducerHasSentFollowsFromTheOrderOfEvents(t *testing.T) {
	t.Parallel()
	const unflushed = "only after the service had stopped"
	queues := numbered.Spec{OnlyQueues: true}
	awaited := func(flush func()) { flush() }
	detached := func(flush func()) { go flush() }
	// The case's producer stands for connections that all instances share, as with kafka-go's default transport.
	shared := func(ctx context.Context, c compactedCase) {
		for poll.Sleep(ctx, moment) {
			_ = c.orders.Send(c.publish)
		}
	}
	sharedBuffer := func(c compactedCase) {
		client := c.newProducer(kgo.ProducerLinger(5 * time.Second))
		publishing(redeploy, func(ctx context.Context, c compactedCase) { queueAll(ctx, c, client) })(c)
	}
	runScripted(t, map[string]scriptedCase{
		"it waits for its flush":         {spec: queues, steps: publishing(redeploy, buffering(5*time.Second, awaited))},
		"it does not wait for its flush": {spec: queues, fails: unflushed, steps: publishing(redeploy, buffering(5*time.Second, detached))},
		"a kill loses its buffer":        {fails: unflushed, steps: publishing(kill, buffering(5*time.Second, awaited))},
		"a kill of a declared queue":     {spec: queues, rejects: "use Redeploy", steps: publishing(kill, buffering(time.Second, awaited))},
		"its buffer is not declared": {
			fails: "not stored", advises: "set OnlyQueues", steps: publishing(redeploy, buffering(time.Minute, awaited)),
		},
		"it shares its connections":             {steps: publishing(redeploy, shared)},
		"it shares its connections, and killed": {steps: publishing(kill, shared)},
		"it shares a buffer":                    {spec: queues, rejects: "give it its own", steps: sharedBuffer},
	})
}
