package conformance

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// RecreateTopic returns the step that replaces the topic by a longer one of the same name, and checks
// that the clients use it from its first record. replace deletes and creates it, and then calls fill.
func RecreateTopic[D Driver](limit time.Duration, replace func(ctx context.Context, d D, fill testenv.Probe) error) Step {
	return func(r *Run) {
		longest, deleted, filled := r.settle(), 0, 0
		r.inject(testenv.Fault{Name: "the topic is deleted and created again", BitesWithin: 2 * time.Minute,
			Apply: func(ctx context.Context) error {
				deleted = r.history.retire()
				return replace(ctx, r.driver.(D), func(ctx context.Context) error {
					defer func() { filled = r.history.size() }()
					return r.Append(ctx, longest+20)
				})
			},
			Bites: func(ctx context.Context) error { return r.verifyDeleted(ctx, deleted) },
		})
		r.idling.Store(false)
		if r.Do(ProducerResumes(limit), ConsumerResumes(limit)); len(r.members) == 0 {
			return
		}
		var first []string
		for n := deleted + 1; n <= filled; n++ {
			first = append(first, strconv.Itoa(n))
		}
		r.await(r.require("consumer/first-records", "consumer/resumes"), "the first records of the new topic are handled", 3*time.Second, func(context.Context) (int, error) {
			first = slices.DeleteFunc(first, r.history.isHandled)
			if filled-deleted == len(first) {
				return len(first), errors.New("none was handled")
			}
			return len(first), testenv.WithSymptom(testenv.Loss, offence("skipped records", first))
		})
		// The other checks must neither report them again, nor judge by offsets of the old topic.
		for _, value := range first {
			r.history.finish(value)
		}
		r.history.forgetCommits()
	}
}

// verifyDeleted returns an error while the topic has the last record that retire has counted.
func (r *run) verifyDeleted(ctx context.Context, last int) error {
	v, err := r.readBack(ctx)
	if err == nil && v.copies[strconv.Itoa(last)] > 0 {
		err = errors.New("the topic still has its old records")
	}
	return err
}

// settle stops the callers and waits until everything is committed. It returns the length of the longest partition.
func (r *run) settle() (longest int) {
	Idle(r)
	r.await(r.require("producer/returns"), "every call of Send returns", consumerPatience, r.producer.acknowledges(1))
	// A read appends markers, so none may follow the wait: their commit would reach the new topic.
	v := r.readTopic()
	if v == nil {
		return 0
	}
	if len(r.members) > 0 {
		r.awaitConsumer(v)
	}
	for _, records := range v.log {
		longest = max(longest, len(records))
	}
	return longest
}

// retire notes that the records so far are deleted, and returns their number.
func (h *history) retire() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, e := range h.entries {
		e.outcome = unknown
	}
	h.waiting, h.floor = 0, commit{}
	return len(h.entries)
}

func (h *history) forgetCommits() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.commits = nil
}
