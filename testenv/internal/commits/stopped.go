package commits

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
)

const (
	// ID identifies the check.
	ID = "consumer/commits"
	// Claim is the check's text.
	Claim = "a group that committed before the fault commits after it"
	// FaultlessClaim is its text in a case without a fault.
	FaultlessClaim = "a group that commits regularly keeps committing"
	// Omission is the check's evidence against the client.
	Omission = "it keeps consuming, and has stopped sending new commits"
	// LongestInterval is the wait for a consumer whose commit interval is unknown. Few commit less than once a minute.
	LongestInterval = 65 * time.Second
	// slack allows for a commit in flight.
	slack = 2 * time.Second
	// recentCommits is how many commits the size of a batch is taken from. Earlier ones may have covered a backlog.
	recentCommits = 3
	// provokedCommits is how many commits may follow the end of a fault because of it, as in the rebalances that it causes.
	provokedCommits = 2
)

// Rhythm is a group's commit pattern. Time or message count may trigger a commit, so it is overdue only if both are
// exceeded.
type Rhythm struct {
	Commits int
	// Interval is the longest time without a commit, and Batch the most messages that a recent commit has covered.
	Interval time.Duration
	Batch    int64
	// Covered is the number of committed messages at Until, the beginning of a fault.
	Covered int64
	Until   time.Time
	// IsFaultless says that there was no fault, and that Until is just after the group's latest commit.
	IsFaultless bool
}

// Rhythm returns the commit pattern of the first fault-free period that shows one and is ended by a fault. Commits that
// a fault provoked are not enough. The result has no commits if there is no such period. count returns how many
// messages a position covers.
func (o Observation) Rhythm(count func(Reading) int64) Rhythm {
	calmSince, provoked := o.Began, 0
	for i, f := range o.Faults {
		if i > 0 {
			if o.Faults[i-1].Ended.IsZero() {
				continue
			}
			calmSince = o.Faults[i-1].Ended
			provoked = provokedCommits
		}
		r := Rhythm{Until: f.Began}
		latest := calmSince
		var batches []int64
		for _, reading := range o.Readings {
			n := count(reading)
			if !reading.At.Before(f.Began) || n <= r.Covered {
				continue
			}
			if reading.At.After(calmSince) || i == 0 {
				batches = append(batches, n-r.Covered)
				r.Interval = max(r.Interval, reading.At.Sub(latest))
				latest = reading.At
			}
			r.Covered = n
		}
		r.Commits = len(batches)
		if r.Commits > provoked {
			r.Interval = max(r.Interval, f.Began.Sub(latest))
			r.Batch = slices.Max(batches[max(0, r.Commits-recentCommits):])
			return r
		}
	}
	return Rhythm{}
}

// Patience returns the time within which the group must commit, if it has enough messages.
func (r Rhythm) Patience() time.Duration { return 2*r.Interval + slack }

// IsEnough reports whether that many uncommitted messages must trigger a commit.
func (r Rhythm) IsEnough(messages int64) bool { return messages > 2*r.Batch }

func (r Rhythm) String() string {
	period := "before the fault"
	if r.IsFaultless {
		period = "until then"
	}
	return fmt.Sprintf("%s, it committed at least every %v", period, r.Interval.Truncate(time.Second)+time.Second)
}

// Debt describes a group that committed before a fault, but has committed no message received since.
type Debt struct {
	// Of names the partition or the group. If it names a partition, Partition is that partition's number.
	Of        string
	Partition int
	Rhythm    Rhythm
	// Messages counts the uncommitted messages. The consumer was seen at work from First to Last, which may be zero.
	Messages    int64
	First, Last time.Time
	// Redeliveries is the part of Messages that the consumer had got before.
	Redeliveries int64
	// Advances counts the readings since First at which the position covered more messages, and Advanced those messages.
	// Lag counts the handled messages that were not committed when the fault began.
	Advances      int
	Advanced, Lag int64
}

// Debts returns the partitions in which none of the messages first handled after since is committed.
func (o Observation) Debts(since time.Time) (debts []Debt) {
	for p, messages := range o.Partitions {
		count := func(r Reading) int64 { return int64(below(messages, r.Offsets[p])) }
		d := Debt{Of: fmt.Sprint("partition ", p), Partition: p, Rhythm: o.Rhythm(count)}
		if d.Rhythm.Commits == 0 {
			continue
		}
		position := o.Readings[len(o.Readings)-1].Offsets[p]
		isPaid := false
		var handled []time.Time
		openAtFault := -d.Rhythm.Covered
		for _, m := range messages {
			switch first := m.Handled[0]; {
			case first.Before(d.Rhythm.Until):
				openAtFault++
			case first.After(since):
				handled = append(handled, first)
				isPaid = isPaid || m.Offset < position
			}
		}
		// A consumer may commit its first message immediately, and the others much later.
		hasNoRhythm := d.Rhythm.Commits == 1 && d.Rhythm.IsEnough(openAtFault)
		if !isPaid && !hasNoRhythm {
			d.Rhythm.Batch = max(d.Rhythm.Batch, openAtFault)
			d.Messages = int64(len(handled))
			if d.Messages > 0 {
				d.First = slices.MinFunc(handled, time.Time.Compare)
				d.Last = slices.MaxFunc(handled, time.Time.Compare)
				d.Lag = openAtFault
				d.Advances, d.Advanced = o.advancesSince(d.First, count)
			}
			debts = append(debts, d)
		}
	}
	return debts
}

// IsUnproven reports whether a partition has messages that were first handled after since, none of which is committed,
// and is not among the debts because it has shown no commit pattern.
func (o Observation) IsUnproven(since time.Time) bool {
	debts := o.Debts(since)
	isNew := func(m Message) bool { return m.Handled[0].After(since) }
	for p, messages := range o.Partitions {
		committed := messages[:below(messages, o.Readings[len(o.Readings)-1].Offsets[p])]
		isDebt := slices.ContainsFunc(debts, func(d Debt) bool { return d.Partition == p })
		if !isDebt && slices.ContainsFunc(messages, isNew) && !slices.ContainsFunc(committed, isNew) {
			return true
		}
	}
	return false
}

// FaultlessDebts is [Observation.Debts] for a case without a fault. It returns the partitions whose position has not passed
// all that was handled by a time. Their pattern is that of their commits so far. isUnproven reports whether another such
// partition has had too few commits to show one.
func (o Observation) FaultlessDebts(handledBy time.Time) (debts []Debt, isUnproven bool) {
	for p, messages := range o.Partitions {
		count := func(r Reading) int64 { return int64(below(messages, r.Offsets[p])) }
		uncommitted := messages[count(o.Readings[len(o.Readings)-1]):]
		if len(uncommitted) == 0 || uncommitted[0].Handled[0].After(handledBy) {
			continue
		}
		d := Debt{Of: fmt.Sprint("partition ", p), Partition: p, Rhythm: o.rhythmSoFar(count)}
		if d.Rhythm.Commits < recentCommits {
			isUnproven = true
			continue
		}
		var handled []time.Time
		for _, m := range uncommitted {
			if m.Handled[0].After(d.Rhythm.Until) {
				handled = append(handled, m.Handled[0])
			}
		}
		d.Messages = int64(len(handled))
		d.Rhythm.Batch = max(d.Rhythm.Batch, int64(len(uncommitted))-d.Messages)
		if d.Messages > 0 {
			d.First = slices.MinFunc(handled, time.Time.Compare)
			d.Last = slices.MaxFunc(handled, time.Time.Compare)
		}
		debts = append(debts, d)
	}
	return debts, isUnproven
}

// rhythmSoFar returns the pattern up to the latest commit, as if a fault had begun just after it.
func (o Observation) rhythmSoFar(count func(Reading) int64) Rhythm {
	latest := slices.MaxFunc(o.Readings, func(a, b Reading) int { return cmp.Compare(count(a), count(b)) }) // It is the first of equals.
	o.Faults = []Fault{{Began: latest.At.Add(time.Nanosecond)}}
	r := o.Rhythm(count)
	r.IsFaultless = true
	return r
}

// advancesSince returns how often the position was seen to cover more messages after a time, and how many more in all.
func (o Observation) advancesSince(since time.Time, count func(Reading) int64) (times int, messages int64) {
	var covered int64
	for _, r := range o.Readings {
		n := count(r)
		if n > covered && r.At.After(since) {
			times++
			messages += n - covered
		}
		covered = max(covered, n)
	}
	return times, messages
}

// RhythmOf returns the pattern of the commits that the proxies have seen. began is when the clients started.
func RhythmOf(s tally.Stream, began time.Time, faults []Fault) Rhythm {
	o := Observation{Began: began, Faults: faults}
	var largest, former int64
	for _, m := range s.Acknowledged {
		o.Readings = append(o.Readings, Reading{At: m.At, Offsets: []int64{m.Count}})
		largest = max(largest, m.Count-former)
		former = m.Count
	}
	r := o.Rhythm(func(r Reading) int64 { return r.Offsets[0] })
	if len(s.Delivered) > 0 { // A batch may be acknowledged with many requests.
		r.Batch = largest
	}
	if r.Commits == 1 {
		r.Interval = max(r.Interval, LongestInterval/2)
	}
	return r
}

// below returns how many of a partition's messages have an offset below position.
func below(messages []Message, position int64) int {
	return sort.Search(len(messages), func(i int) bool { return messages[i].Offset >= position })
}

// IsOverdue reports whether the consumer has worked without a commit past the deadline, and well past its usual
// pattern. Only working time counts, so a consumer that the case has closed is never overdue.
func (d Debt) IsOverdue(deadline time.Time) bool {
	return d.Rhythm.IsEnough(d.Messages) && d.Last.Sub(d.First) > d.Rhythm.Patience() && d.Last.After(deadline)
}

func (d Debt) String() string {
	got := fmt.Sprintf("%d new messages", d.Messages)
	if d.Redeliveries > 0 {
		got = fmt.Sprintf("%d new and %d redelivered messages", max(0, d.Messages-d.Redeliveries), d.Redeliveries)
	}
	text := fmt.Sprintf("the consumer has got %s of %s in %v, and what it has committed covers none of them",
		got, d.Of, d.Last.Sub(d.First).Round(time.Second))
	if d.Advances == 0 {
		return fmt.Sprintf("%s; %v", text, d.Rhythm)
	}
	return fmt.Sprintf("%s; at least %s succeeded in that time, and covered only %s; when the fault began, it was behind by %s",
		text, evidence.Plural(d.Advances, "commit"), evidence.Plural(d.Advanced, "older message"),
		evidence.Plural(max(0, d.Lag), "handled message"))
}
