package commits

import (
	"fmt"
	"slices"
	"sort"
	"time"
)

const (
	// Claim is the text of the check.
	Claim = "a group that committed before the fault commits after it"
	// Hint is its advice.
	Hint = "look at the errors of its commits, and at whether it has joined its group again"
	// LongestInterval is how long a consumer gets whose interval is unknown. Few commit less than once a minute.
	LongestInterval = 65 * time.Second
	// slack allows for a commit that is on its way.
	slack = 2 * time.Second
	// recentCommits is how many commits the size of a batch is taken from. Earlier ones may have covered a backlog.
	recentCommits = 3
)

// Rhythm is how a group has committed. It may go by time or by count, so a commit is overdue only by both.
type Rhythm struct {
	Commits int
	// Interval is the longest time without a commit, and Batch the most messages that a recent commit has covered.
	Interval time.Duration
	Batch    int64
	// Covered is the number of committed messages at Until, the beginning of a fault.
	Covered int64
	Until   time.Time
}

// Rhythm returns that before the first fault which a commit has preceded. It has no commits if there is no such fault.
// count returns how many messages a position covers.
func (o Observation) Rhythm(count func(Reading) int64) Rhythm {
	for _, f := range o.Faults {
		r, latest := Rhythm{Until: f.Began}, o.Began
		var batches []int64
		for _, reading := range o.Readings {
			if n := count(reading); reading.At.Before(f.Began) && n > r.Covered {
				batches = append(batches, n-r.Covered)
				r.Interval = max(r.Interval, reading.At.Sub(latest))
				r.Covered, latest = n, reading.At
			}
		}
		if r.Commits = len(batches); r.Commits > 0 {
			r.Interval = max(r.Interval, f.Began.Sub(latest))
			r.Batch = slices.Max(batches[max(0, r.Commits-recentCommits):])
			return r
		}
	}
	return Rhythm{}
}

// Patience returns the time in which a group with this rhythm commits for certain, if it has enough messages.
func (r Rhythm) Patience() time.Duration { return 2*r.Interval + slack }

// IsEnough reports whether so many uncommitted messages lead to a commit for certain.
func (r Rhythm) IsEnough(messages int64) bool { return messages > 2*r.Batch }

func (r Rhythm) String() string {
	return fmt.Sprintf("before the fault, it committed at least every %v", r.Interval.Truncate(time.Second)+time.Second)
}

// HasAdvanced reports whether the group is certain to have committed after a time.
func (o Observation) HasAdvanced(partition int, since time.Time) bool {
	for i, r := range o.Readings {
		if i > 0 && r.After.After(since) && r.Offsets[partition] > o.Readings[i-1].Offsets[partition] {
			return true
		}
	}
	return false
}

// Debt is a partition in which the group has committed before a fault, and no message that it has handled since.
type Debt struct {
	Partition int
	Rhythm    Rhythm
	// Handled has the times at which those messages were handled, in order.
	Handled []time.Time
}

// Debts returns the partitions in which no message is committed that was first handled after a time.
func (o Observation) Debts(since time.Time) (debts []Debt) {
	for p, messages := range o.Partitions {
		count := func(r Reading) int64 { return int64(below(messages, r.Offsets[p])) }
		d := Debt{Partition: p, Rhythm: o.Rhythm(count)}
		if d.Rhythm.Commits == 0 {
			continue
		}
		position := o.Readings[len(o.Readings)-1].Offsets[p]
		isPaid := false
		openAtFault := -d.Rhythm.Covered
		for _, m := range messages {
			switch first := m.Handled[0]; {
			case first.Before(d.Rhythm.Until):
				openAtFault++
			case first.After(since):
				d.Handled = append(d.Handled, first)
				isPaid = isPaid || m.Offset < position
			}
		}
		// A consumer may commit its first message immediately, and the others much later.
		hasNoRhythm := d.Rhythm.Commits == 1 && d.Rhythm.IsEnough(openAtFault)
		if !isPaid && !hasNoRhythm {
			d.Rhythm.Batch = max(d.Rhythm.Batch, openAtFault)
			slices.SortFunc(d.Handled, time.Time.Compare)
			debts = append(debts, d)
		}
	}
	return debts
}

// below returns how many messages a position covers.
func below(messages []Message, position int64) int {
	return sort.Search(len(messages), func(i int) bool { return messages[i].Offset >= position })
}

// IsOverdue reports whether the consumer has worked past a deadline, and well past its rhythm. Only its own work
// counts as time, so a consumer that the case has closed is never overdue.
func (d Debt) IsOverdue(deadline time.Time) bool {
	return d.Rhythm.IsEnough(int64(len(d.Handled))) && d.span() > d.Rhythm.Patience() && d.WorkedAfter(deadline)
}

// WorkedAfter reports whether the consumer has handled a new message of the partition after a time.
func (d Debt) WorkedAfter(t time.Time) bool { return slices.ContainsFunc(d.Handled, t.Before) }

func (d Debt) span() time.Duration {
	if len(d.Handled) == 0 {
		return 0
	}
	return d.Handled[len(d.Handled)-1].Sub(d.Handled[0])
}

func (d Debt) String() string {
	return fmt.Sprintf("the consumer has handled %d new messages of partition %d in %v, and its committed position covers none of them; %v",
		len(d.Handled), d.Partition, d.span().Round(time.Second), d.Rhythm)
}
