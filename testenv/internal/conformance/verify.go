package conformance

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// maxLateCalls allows each worker of a pool to have taken one record when Consume returns.
const maxLateCalls = 2 * callers

// hints name the setting that may explain a failed rule.
var hints = map[string]string{
	"topic/no-duplicates":          "if the producer is not meant to be idempotent, set Client.Repeats",
	"topic/key-affinity":           "choose a partitioner that hashes the key over all partitions, including unavailable ones",
	"consumer/order":               "if the consumer is a worker pool, set Client.Key or Client.AnyOrder",
	"consumer/retry-order":         "if the consumer retries through another topic or queue, set Client.DeadLetters",
	"consumer/keeps-failed-record": "if the consumer moves such records elsewhere, set Client.DeadLetters",
	"consumer/no-phantoms":         "if the consumer is meant to read aborted transactions, unset Client.ReadCommitted",
}

// hinted adds to the error of a rule the setting that may explain it.
func (r *run) hinted(id string, err error) error {
	hint := hints[id]
	if id == "topic/no-loss" && !r.withheldAcks {
		hint = r.client.LossHint
	}
	if err == nil || hint == "" {
		return err
	}
	return &evidence.HintedError{Err: err, Hint: hint}
}

// verify ends every claim: it heals the faults, shuts the clients down and runs all checks.
func (r *run) verify() {
	r.heal()
	observed := r.busy.observed()
	r.resume()
	r.await(r.expect("producer/stops-failing"), "no call fails any more", producerPatience, r.producer.stopsFailing())
	r.allow(patience, observed) // a quick recovery must not end the claim before a loop is seen
	r.awaitBusyLoops()
	r.stopProducer()
	v := r.readTopic()
	if v == nil {
		return
	}
	r.env.RecordCount("acknowledged", len(v.due))
	r.apply(v, r.require, topicRules...)
	if partitions, _ := r.driver.Size(); partitions == len(v.log) { // further partitions move keys
		r.apply(v, r.expect, keyRule)
	}
	if r.transactional {
		r.apply(v, r.require, transactionRules...)
	}
	if r.hasConsumer() {
		r.verifyConsumer(v)
	}
	r.expect("producer/no-timeouts").Check("no call hangs until its timeout after the fault", func(context.Context) error {
		return testenv.WithSymptom(testenv.Stall, r.load(&r.timedOut))
	})
	r.expect("goroutines/no-busy-loop").Check("no goroutine runs in a busy loop", r.busy.none)
	r.verifyReleased()
}

// readTopic returns nil if the reference client fails.
func (r *run) readTopic() (v *validator) {
	if !r.prepare("the reference client reads the topic", func(ctx context.Context) (err error) {
		v, err = r.readBack(ctx)
		return err
	}) {
		return nil
	}
	return v
}

// apply checks rules at a level, which is require or expect.
func (r *run) apply(v *validator, level func(id string, needs ...string) check, rules ...rule) {
	for _, rule := range rules {
		level(rule.id).Check(rule.claim, func(context.Context) error {
			err := offence("the records with these values", v.list(rule.offenders))
			return testenv.WithSymptom(rule.symptom, r.hinted(rule.id, err))
		})
	}
}

// none returns the goal that a list of records is empty.
func (v *validator) none(what string, records func(*validator) []string) goal {
	return func(context.Context) (int, error) {
		left := v.list(records)
		return len(left), offence(what, left)
	}
}

// excuse keeps later checks from reporting the stored records again, and from judging by the commits so far.
func (r *run) excuse(v *validator) {
	for _, record := range slices.Concat(v.log...) {
		r.history.finish(record.Value)
	}
	r.history.forgetCommits()
}

// awaitConsumer waits until the stored records are handled and committed, and reports whether they are.
func (r *run) awaitConsumer(v *validator) bool {
	r.awaitsCommits.Store(true)
	defer r.awaitsCommits.Store(false)
	settled := r.await(r.require("consumer/complete"), "every stored record is handled", consumerPatience, r.exceptDiscarded(v.none("not handled", (*validator).outstanding)))
	if offsets, err := r.committed(r.env.Context()); (offsets != nil || err != nil) && settled {
		settled = r.await(r.require("consumer/commits-all"), "every handled record is committed", consumerPatience, r.withTrickle(v.none("not committed", (*validator).uncommitted)))
	}
	return settled
}

// exceptDiscarded counts the records that the broker has kept from the client as handled while a goal is not reached.
func (r *run) exceptDiscarded(g goal) goal {
	return func(ctx context.Context) (int, error) {
		left, err := g(ctx)
		if d, ok := r.driver.(Discarder); ok && err != nil {
			values, _ := d.Discarded(ctx) // the witness reports a broker that does not respond
			for _, value := range values {
				if r.history.isKnown(value) && !r.history.isHandled(value) {
					r.env.Note("the broker has given up record %.20s, which never reached the client", value)
					r.history.finish(value)
				}
			}
		}
		return left, err
	}
}

func (r *run) verifyConsumer(v *validator) {
	settled := r.awaitConsumer(v)
	r.apply(v, r.require, consumerRules...)
	if len(v.list((*validator).replayed)) == 0 { // a replay is also a rewind
		r.apply(v, r.expect, rewindRule)
	}
	if settled && r.client.RetriesInOrder {
		r.apply(v, r.expect, retryRule)
	}
	if settled {
		r.await(r.expect("consumer/delivers-once"), "a settled group gets each record once", patience, r.deliversOnce())
	}
	r.expect("consumer/keeps-running", "consumer/resumes").Check("Consume does not return before its context ends", func(context.Context) error { return r.load(&r.gaveUp) })
	r.leaveAll()
	r.expect("consumer/stops-handling").Check("no records are handled after Consume has returned", func(context.Context) error {
		if n := r.lateCalls.Load(); n > maxLateCalls && !r.client.Drains {
			return testenv.WithSymptom(testenv.Violation, fmt.Errorf("the handler was called %d more times, so it overlaps with the next consumer", n))
		}
		return nil
	})
}

// withTrickle appends a few records while a goal is overdue. A commit may be lost or overwritten in a
// rebalance, and a client need not repeat it until it has handled another record.
func (r *run) withTrickle(g goal) goal {
	since := time.Now()
	return func(ctx context.Context) (int, error) {
		if time.Since(since) > 10*time.Second {
			since = time.Now()
			_, _ = r.appendToAll(ctx, 1) // the witness reports a broker that rejects them
		}
		return g(ctx)
	}
}

// deliversOnce returns the goal that one round of new records is delivered without a duplicate. A late
// rebalance spoils one round; a consumer that runs twice spoils all.
func (r *run) deliversOnce() goal {
	return func(ctx context.Context) (int, error) {
		ctx, cancel := context.WithTimeout(ctx, r.scaled(consumerPatience))
		defer cancel()
		round, err := r.appendToAll(ctx, 1)
		if err != nil {
			return 1, err
		}
		for slices.ContainsFunc(round, func(value string) bool { return !r.history.isHandled(value) }) {
			if sleep(ctx, pollInterval); ctx.Err() != nil {
				return 1, offence("not all handled", round)
			}
		}
		sleep(ctx, 500*time.Millisecond) // time for a second delivery
		return 1, testenv.WithSymptom(testenv.Duplicates, offence("delivered twice", r.history.deliveredTwice(round)))
	}
}
