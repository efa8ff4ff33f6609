package pulsartest

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/clientcall"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance"
)

// closeWhileReconnecting closes each of several producers, on separate topics, at another point of a reconnect.
func (d *driver) closeWhileReconnecting(r *conformance.Run) {
	const (
		producers = 12
		apart     = 200 * time.Millisecond
		latency   = 250 * time.Millisecond // a reconnect takes several round trips
	)
	at := d.cluster()
	topics := make([]string, producers)
	stops := make([]func(), producers)
	for i := range topics {
		topics[i] = fmt.Sprintf("%s-%d", d.topic, i+1)
		send, stop, err := d.client.Produce(at, topics[i])
		clientcall.Made(d.env, "a producer", err)
		stops[i] = sync.OnceFunc(stop)
		d.env.CloseAtEnd("the producer", stops[i])
		d.env.Within(fmt.Sprintf("producer %d sends before the fault", i+1), patience,
			func(ctx context.Context) error { return send(ctx, "1") })
	}
	r.Inject(d.broker.Latency(latency))
	r.Inject(d.broker.ResetConnections())
	var closed atomic.Int32
	for i, stop := range stops {
		d.env.Go(func(ctx context.Context) {
			poll.Sleep(ctx, time.Duration(i)*apart)
			stop()
			closed.Add(1)
		})
	}
	r.Await(check.ProducerCloses.Saying("each close returns").Within(time.Minute),
		conformance.Succeeds(func(context.Context) error {
			if n := closed.Load(); n < producers {
				return fmt.Errorf("%d of %d have returned", n, producers)
			}
			return nil
		}))
	r.Do(conformance.Heal)
	noProducer := d.hasNoProducer(topics...)
	d.env.Witness("the producer disappears once the client's connections are cut", testenv.Independent(func(ctx context.Context) error {
		cut := d.broker.Cut()
		return errors.Join(cut.Apply(ctx), cut.Bites(ctx), noProducer(ctx), cut.Heal(ctx))
	}))
	if r.Await(check.BrokerNoProducer, conformance.Succeeds(noProducer)) {
		r.Holds(check.BrokerNoProducerLater, 2*time.Second, noProducer)
	}
	r.ResetWitness()
}
