package conformance

import (
	"context"
	"fmt"
	"slices"
	"time"
)

func (r *run) createTopic() {
	partitions, _ := r.driver.Size()
	if err := r.driver.CreateTopic(r.env.Context(), partitions); err != nil {
		r.t.Fatal(err)
	}
	r.partitions.Store(int64(partitions))
	r.env.Go(r.watchCommits)
}

func (r *run) startProducer() { r.producer = r.newProducer(r.runCallers) }

// start returns the step that creates the topic and waits until a producer and a group of this size work.
// It then sizes the bursts.
func start(members int) step {
	return repeat(1, StartLight(members), (*run).calibrate, (*run).markFloor)
}

// calibrate sizes the bursts to the client: it sends growing ones until one is slow.
func (r *run) calibrate() {
	const growth, quick = 4, 4 * time.Second
	_, largest := r.driver.Size()
	// A call shows no progress until it returns, so a single caller begins with a small one.
	for size := int64(3 * max(growth, len(r.producer.callers))); size < int64(largest); size *= growth {
		began := time.Now()
		if !r.allow(quick, r.producer.sendBurst(size)) || len(r.members) > 0 && !r.allow(quick-time.Since(began), r.consumes()) {
			break
		}
		fits := int64(float64(size) * quick.Seconds() / time.Since(began).Seconds())
		r.burstSize.Store(min(growth*size, max(callers, size, fits)))
		if fits < 3*size/2 {
			break
		}
	}
	r.env.RecordCount("burst size", int(r.burstSize.Load()))
}

// burst fills the producer's queues.
func (r *run) burst() { r.producer.sendBurst(r.burstSize.Load()) }

// backlog fills the consumer's queues, also while the client's producer is cut off.
func (r *run) backlog() {
	if r.hasConsumer() {
		r.prepare("the reference client appends a backlog", func(ctx context.Context) error {
			_, err := r.appendToAll(ctx, int(r.burstSize.Load()/2/r.partitions.Load()))
			return err
		})
	}
}

// resume checks that all callers and all partitions make progress.
func (r *run) resume() {
	r.producerResumes(producerPatience)
	if len(r.members) > 0 {
		r.recovers(r.require("consumer/resumes"), "every partition is consumed", consumerPatience, r.consumes())
	}
}

func (r *run) producerResumes(patience time.Duration) {
	r.recovers(r.require("producer/resumes"), "every caller's records are acknowledged", patience, r.producer.acknowledges(2))
}

// recovers is await, and reports the recovery time if this is the check's first wait since a fault began or ended.
func (r *run) recovers(c check, claim string, patience time.Duration, g goal) {
	if r.await(c, claim, patience, g) && !slices.Contains(r.recovered, c.id) {
		r.recovered = append(r.recovered, c.id)
		r.env.RecordRecovery(claim, patience)
	}
}

func (r *run) share() {
	r.await(r.expect("consumer/shares"), "every member receives records", consumerPatience, r.shares())
}

// discover checks that the group finds new partitions. If it does not, a restart lets the other checks run.
func (r *run) discover() {
	if !r.await(r.expect("metadata/discovers"), "the group discovers the new partitions", patience, r.consumes()) {
		r.leaveAll()
		r.rejoin()
	}
}

func (r *run) awaitCalls(p *producer) bool {
	return r.await(r.require("producer/returns"), "every call of Send returns", consumerPatience, closed(p.idle, "a call is pending"))
}

func (r *run) closeProducer(p *producer) {
	p.close()
	if !r.await(r.expect("producer/closes"), "the producer's stop function returns", producerPatience, closed(p.closed, "it is still running")) {
		r.unclosed = true
	}
}

// interruptProducer shuts the producer down with records queued, if the client allows that. As in a service, the
// pending calls are cancelled after a grace period.
func (r *run) interruptProducer() {
	p := r.producer
	if p.drain(); r.mayInterrupt() {
		p.close() // it must not report the pending calls as successful
		r.allow(time.Second, closed(p.idle, "a call is pending"))
		p.cancel()
		if r.closeProducer(p); !r.unclosed {
			r.await(r.expect("send/cancels"), "Send returns when its producer is closed and its context has ended", patience, closed(p.idle, "a call is pending"))
		}
	} else if r.allow(time.Second, closed(p.idle, "a call is pending")) {
		r.closeProducer(p)
	}
}

// closeUntilReset tells the clients to close while they get no responses, and resets their connections meanwhile.
func (r *run) closeUntilReset() {
	r.inject(r.driver.Links().CutToClients())
	r.Do(last(time.Second), (*run).cancelMembers)
	r.producer.drain()
	r.producer.close()
	r.Do(last(time.Second), Heal) // it resets the connections that have lost something
	r.producer.cancel()
	r.Do((*run).leaveAll, (*run).replaceProducer, (*run).rejoin)
}

// stopProducer closes the producer after its pending calls have returned.
func (r *run) stopProducer() {
	if r.producer.drain(); r.awaitCalls(r.producer) {
		r.closeProducer(r.producer)
	}
}

// replaceProducer follows a shutdown during an outage. The broker may then still hold the producer's
// name, so only a strict client must provide the successor.
func (r *run) replaceProducer() {
	if r.stopProducer(); !r.client.Strict {
		r.client.Produce = nil
	}
	r.startProducer()
}

// cancelDuringOutage checks that Send respects its context. It uses a producer that has sent nothing,
// because an idempotent one cannot abandon a record that may have reached the broker.
func (r *run) cancelDuringOutage() {
	if r.cancels((*run).cut, 1) || r.mayInterrupt() {
		r.closeProducer(r.producer)
	}
}

// cancelWhileFull checks the same for a call that exceeds a small buffer, while no error frees any room.
func (r *run) cancelWhileFull() {
	if r.client.Produce != nil && !r.client.IgnoresContext {
		r.cancels(func(r *run) { r.inject(r.driver.Links().Unreachable()) }, 3*smallBuffer)
		r.Do(Heal, (*run).replaceProducer)
	}
}

// cancels reports whether the first call of a new producer, which begins under a fault, returns with its context.
func (r *run) cancels(fault step, records int) bool {
	r.stopProducer()
	outage, begin := context.WithCancel(r.env.Context())
	defer begin()
	p := r.newProducer(func(_, calls context.Context, _ *producer, send Send) {
		if <-outage.Done(); !r.client.IgnoresContext {
			ctx, cancel := context.WithTimeout(calls, time.Second)
			defer cancel()
			r.noteFatal(r.call(ctx, 0, records, send), r.hasSent.Load())
		}
	})
	r.producer = p
	r.await(r.require("producer/starts"), "a new producer is created", producerPatience, closed(p.created, "Produce has not succeeded"))
	fault(r)
	begin()
	pending := "the call is pending; if the library takes no context, set Client.IgnoresContext"
	if !r.client.Strict {
		pending = "the call is pending, so a shutdown would hang (Client.Strict also tests stop); if the library takes no context, set Client.IgnoresContext"
	}
	return r.await(r.expect("send/cancels"), "Send returns when its context ends", 10*time.Second, closed(p.idle, pending))
}

func (r *run) cancelMembers() {
	for _, m := range r.members {
		m.cancel()
	}
}

// stopWithQueue tells the members to stop while their handler hangs. Both pauses are counted in round trips of
// the reference client, so that a consumer can fetch, and then close, however slow the broker is.
func (r *run) stopWithQueue() {
	roundTrips := func(records int) {
		for range 5 {
			r.prepare("the reference client appends records", func(ctx context.Context) error { return r.Append(ctx, records) })
		}
	}
	if r.client.Drains {
		r.Do((*run).cancelMembers, last(time.Second))
		return
	}
	roundTrips(maxLateCalls / int(r.partitions.Load()))
	r.Do((*run).cancelMembers, last(time.Second))
	roundTrips(1)
}

// leave stops the oldest member. It may first work off its queue.
func (r *run) leave() {
	m, before := r.members[0], r.history.size()
	r.members = r.members[1:]
	m.cancel()
	returned := closed(m.done, "it is still running")
	if !r.await(r.expect("consumer/closes"), "Consume returns when its context ends", consumerPatience, func(ctx context.Context) (int, error) {
		_, err := returned(ctx)
		return r.history.unhandled(before), err
	}) {
		r.unclosed = true
	}
}

func (r *run) leaveAll() {
	for r.cancelMembers(); len(r.members) > 0; {
		r.leave()
	}
}

// rejoin starts a member of the empty group, which must resume at the committed offsets.
func (r *run) rejoin() {
	if !r.hasConsumer() {
		return
	}
	next := r.joined + 1
	r.prepare("the reference client reads the committed offsets", func(ctx context.Context) error {
		if c, ok := r.driver.(Coordinator); ok {
			if err := c.Evict(ctx); err != nil {
				return err
			}
		}
		offsets, err := r.committed(ctx)
		r.history.resume(next, offsets)
		return err
	})
	r.join()
}

// rebalance adds a member and returns as soon as the coordinator knows it.
func (r *run) rebalance() {
	r.join()
	r.allow(patience, r.groupHas(len(r.members)))
}

// groupHas returns the goal that the coordinator knows at least this many members.
func (r *run) groupHas(members int) goal {
	return func(ctx context.Context) (int, error) {
		n, err := r.driver.(Coordinator).Members(ctx)
		if err == nil && n < members {
			err = fmt.Errorf("the group has %d members", n)
		}
		return 0, err
	}
}
