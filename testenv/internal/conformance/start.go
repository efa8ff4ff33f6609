package conformance

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// suspectAfter is how long a client may take to start before the driver looks for a wrong name.
const suspectAfter = 3 * time.Second

var errElsewhere = errors.New("nothing has come to the address that Produce was given: Produce must create a new client each time")

// StartLight is [Start] for a claim without bursts, which saves the traffic that sizes them.
func StartLight(members int) Step {
	return func(r *run) {
		r.createTopic()
		before := r.driver.Links().BytesFromClients()
		connected := func() error {
			if r.client.Produce != nil && r.driver.Links().BytesFromClients() == before {
				return errElsewhere
			}
			return nil
		}
		if r.startProducer(); r.lacks(closed(r.producer.created, "Produce has not returned")) {
			r.client.Produce = nil
			r.startProducer()
		}
		acknowledged := r.diagnosed(r.producer.acknowledges(1))
		r.await(r.require("producer/starts"), "every caller's records are acknowledged before the fault", producerPatience, func(ctx context.Context) (int, error) {
			left, err := acknowledged(ctx)
			if err == nil {
				return left, nil
			}
			if _, pending := closed(r.producer.created, "Produce has not returned a producer")(ctx); pending != nil {
				return left, errors.Join(err, pending)
			}
			return left, errors.Join(err, connected())
		})
		if r.client.Produce != nil {
			r.await(r.require("topic/as-sent"), "they are stored as they were sent", 15*time.Second, r.diagnosed(func(ctx context.Context) (int, error) {
				if err := connected(); err != nil {
					return 1, err
				}
				return 1, r.storedAsSent(ctx)
			}))
		}
		for range members {
			r.join()
		}
		if len(r.members) > 0 && r.lacks(r.consumes()) {
			r.members = nil
			r.withoutConsumer.Store(true)
		}
		if len(r.members) > 0 {
			r.await(r.require("consumer/starts"), "every partition is consumed before the fault", consumerPatience, r.diagnosed(r.consumes()))
			if n, ok := r.driver.(Namer); ok {
				r.require("consumer/starts").Check("the consumer is in its group", n.WrongGroup)
			}
			r.allow(patience, r.shares())
			r.markFloor()
		}
	}
}

// diagnosed gives up on an overdue goal if the client uses another topic than it was given.
func (r *run) diagnosed(g goal) goal {
	n, ok := r.driver.(Namer)
	began := time.Now()
	return func(ctx context.Context) (int, error) {
		left, err := g(ctx)
		if ok && err != nil && time.Since(began) > r.scaled(suspectAfter) {
			if wrong := n.WrongTopic(); wrong != nil {
				return left, testenv.Permanent(wrong)
			}
		}
		return left, err
	}
}

// storedAsSent looks for one record of the client. A client that stores them elsewhere, or in another
// encoding, would seem to lose them all.
func (r *run) storedAsSent(ctx context.Context) error {
	v, err := r.readBack(ctx)
	if err != nil || len(v.list(func(v *validator) []string { return v.where(func(p placed) bool { return p.caller != reference }) })) > 0 {
		return err
	}
	sleep(ctx, 500*time.Millisecond)
	if foreign := v.list((*validator).neverSent); len(foreign) > 0 {
		return fmt.Errorf("%s is stored, and no value that was sent: if the client encodes values, set Client.Encode and Client.Decode", foreign[0])
	}
	return fmt.Errorf("nothing is stored (%v): the client must send to the topic that it is given", r.driver)
}

// lacks reports whether the part of the client that is starting returns errors.ErrUnsupported, and the
// claim can continue with the other part.
func (r *run) lacks(started goal) bool {
	if !r.eitherPart || r.client.Produce == nil || !r.hasConsumer() || r.allow(2*time.Second, started) || !errors.Is(r.load(&r.fatal), errors.ErrUnsupported) {
		return false
	}
	for _, m := range r.members {
		m.cancel()
		select {
		case <-m.done:
		case <-time.After(patience):
			return false
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.env.Note("the claim continues without this part of the client: %v", r.fatal)
	r.fatal = nil
	return true
}

func (r *run) hasConsumer() bool { return r.client.Consume != nil && !r.withoutConsumer.Load() }
