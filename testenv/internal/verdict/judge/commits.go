package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// requireCommits checks the groups whose handlers report to no numbered topic. Only their traffic is known, so a group has
// to commit within the budget if it committed before the first fault, and has kept consuming.
func (j *Judge) requireCommits(since time.Time, budget time.Duration) (end error) {
	j.t.Helper()
	c := check.ConsumerKeepsCommitting
	defer j.record.Announce(c.Text)()
	deadline := poll.In(max(budget-poll.Since(since), j.settings.Scaled(CommitLimit)))
	debt := j.findDebt(since)
	for debt != nil && !deadline.HasPassed() && j.scope.Pause(time.Second) {
		debt = j.findDebt(since)
	}
	switch active := j.faults.Blocker(); {
	case debt == nil:
		return nil
	case active != nil:
		j.NotChecked(c.ID, active.LeftActive())
		return nil
	case evidence.IsOfHarness(debt):
		j.NotChecked(c.ID, debt.Error()+"; keep the group's coordinator available, or use a numbered topic")
		return nil
	}
	if seq.Count(j.leases.Tally().Streams(), func(s tally.Stream) bool { return s.Topic == "" }) > 1 {
		return evidence.Environmentf(evidence.BadScenario,
			"%v, but a fetch does not say which of several groups is consuming: let the handler report to a numbered topic", debt)
	}
	signs := verdict.Signs{Omission: "it keeps consuming, and has stopped sending new commits"}
	defer j.WithWitness("", nil)() // No witness repeats a commit.
	_, end = j.Report(Check{ID: c.ID}, c.Text, WithSigns(signs, Explain(c, debt)))
	return end
}

// findDebt describes a group that keeps consuming, and has committed nothing new since a time. It returns nil if there is none,
// and an error of the harness if it cannot tell.
func (j *Judge) findDebt(since time.Time) error {
	r := j.leases.Tally().Read()
	for _, s := range j.leases.Tally().Streams() {
		earlier := s.Acknowledged.Until(j.window().Began)
		isPaid := s.Acknowledged.Latest().At.After(since) && s.Acknowledged.Count() > s.Delivered.Until(since).Count()
		if isPaid || len(earlier) == 0 || slices.Contains(j.requests.skippedGroups, s.Group) {
			continue
		}
		messages := s.Delivered.Since(since).Count()
		delivered := s.Delivered.Latest().At
		if s.Topic == "" { // A Kafka fetch does not name its group.
			backlog, err := j.backlog(s.Group)
			if err != nil {
				return evidence.OfHarness(fmt.Errorf("read the backlog of %q: %w", s.Group, err))
			}
			messages = backlog
			delivered = r.Delivered
		}
		// A consumer may commit only full batches, so a few messages prove nothing unless more keep coming.
		isReceiving := messages > 0 && poll.Since(delivered) < 2*time.Second
		isPolling := poll.Since(tally.Later(delivered, r.Of(tally.Receive).Asked)) < j.settings.Scaled(CommitLimit)
		hasFullBatch := isPolling && messages > 2*earlier.LargestStep()
		if isReceiving || hasFullBatch {
			const format = "the group %q has got %s in the %v since the %s, and has committed none of them"
			waited := poll.Since(since).Round(time.Second)
			return fmt.Errorf(format, s.Group, evidence.Plural(messages, "message"), waited, j.faults.Clock.Event)
		}
	}
	return nil
}

// backlog returns how many records a Kafka group with a member has yet to commit.
func (j *Judge) backlog(group string) (records int64, _ error) {
	ctx, cancel := poll.WithTimeout(j.scope.Context(), j.settings.Scaled(lease.ResponseLimit))
	defer cancel()
	for _, l := range j.leases.All() {
		if read := l.Plan().Backlog; read != nil {
			n, err := read(ctx, group)
			if err != nil {
				return 0, err
			}
			records += int64(n)
		}
	}
	return records, nil
}
