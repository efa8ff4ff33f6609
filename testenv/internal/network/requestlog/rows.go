package requestlog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

const (
	// A message has at most maxRows rows. At most maxAlike of them differ only in their node or partition.
	maxRows, maxAlike = 8, 2
	// quiet exceeds the interval between a running client's heartbeats, fetches or retries.
	quiet = 6 * time.Second
	// longestPoll exceeds the time for which a broker holds a poll.
	longestPoll = 35 * time.Second
)

// rank orders the rows by how much they have changed.
type rank int

const (
	failing rank = iota
	isNew
	stopped
	running
	recovered
	background
	hidden
)

type row struct {
	streamKey
	totals
	// waiting counts the pending requests, of which the oldest was sent at waitingSince, with the position waitingAt.
	waiting      int
	waitingSince time.Time
	waitingAt    Position
	who          string
	rank         rank
}

// view has the times to which rows refer.
type view struct{ faulted, wait, now time.Time }

// Rows returns a table of the requests that fail, are new or have stopped since the first fault, and of those that carry
// messages. It returns "" if there are none. Without a fault, the short series of requests that ended before the
// failed wait began have the lowest rank. The requests of a witness never count. pending begins with the oldest.
func (l *Log) Rows(pending []Pending, waitBegan time.Time) string {
	l.mu.Lock()
	v, rows, unlisted := view{l.faulted, waitBegan, time.Now()}, l.rows(pending), l.unlisted
	l.mu.Unlock()
	for _, r := range rows {
		r.rank = v.rank(r)
	}
	rows = slices.DeleteFunc(rows, func(r *row) bool { return r.rank == hidden })
	chosen := choose(rows)
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, r := range chosen {
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\n", r.who, seq.Join(", ", r.label(), printable(r.node)), v.describe(r))
	}
	_ = table.Flush() // A builder never fails.
	if more := len(rows) - len(chosen); more > 0 {
		fmt.Fprintf(&text, "and %d more in %s, which -artifacts keeps\n", more, FileName)
	}
	if unlisted > 0 {
		fmt.Fprintf(&text, "the log is full, so %d requests are not counted\n", unlisted)
	}
	return strings.TrimSuffix(text.String(), "\n")
}

// rows returns a copy of the streams. The fetches of one partition make one row, unless several open connections send them.
func (l *Log) rows(pending []Pending) (all []*row) {
	shared := func(key streamKey) streamKey {
		key.conn = 0
		return key
	}
	fetchers := map[streamKey]int{}
	for key := range l.streams {
		if key.conn != 0 {
			fetchers[shared(key)]++
		}
	}
	rows, ofStream := map[streamKey]*row{}, map[*stream]*row{}
	for key, s := range l.streams {
		who := key.sender()
		switch {
		case key.isOfWitness:
			continue
		case fetchers[shared(key)] < 2:
			key.conn = 0
		case key.conn == 0:
			who = "closed connections"
		default:
			who = fmt.Sprint("connection ", key.conn)
		}
		if rows[key] == nil {
			rows[key] = &row{streamKey: key, who: who}
			all = append(all, rows[key])
		}
		rows[key].add(s.totals)
		ofStream[s] = rows[key]
	}
	for _, p := range pending {
		r := ofStream[p.stream]
		if r == nil {
			continue
		}
		if r.waiting == 0 {
			r.waitingSince, r.waitingAt = p.asked, p.position
		}
		r.waiting++
	}
	return all
}

// sender names the group of a request or, if it has none, the kind of client that sends it.
func (s Subject) sender() string {
	return cmp.Or(printable(s.Group), map[Role]string{Send: "producer", Receive: "consumer"}[s.Role], "client")
}

func (v view) rank(r *row) rank {
	e := v.latestError(r)
	isRejected := isRejection(e.name)
	keepsFailing := isRejected && (e.last.After(r.succeeded.last) || v.now.Sub(e.last) < quiet)
	isSetUp := v.faulted.IsZero() && r.asked.last.Before(v.wait) && r.asked.last.Sub(r.asked.first) < time.Second
	isOfQueue := r.Group != "" && r.Partition != "" // A consumer that gets no lock reads nothing, and retries rarely.
	switch {
	case keepsFailing && isOfQueue:
		return failing
	case r.Role == Lookup && !v.faulted.IsZero() && e.before > 0: // Clients look up topics that need not exist.
		return hidden
	case keepsFailing && r.Role == Lookup && v.now.Sub(e.last) > quiet:
		return recovered
	case keepsFailing, v.isOverdue(r), v.isThrottled(r):
		return failing
	case r.Role == Lookup:
		return hidden
	case r.Role == Other && (r.asked.since > 0 || v.faulted.IsZero()), r.Role == Start && r.Options != "":
		return isNew
	case r.Role == Other:
		return background
	case r.Role == Start && isRejected:
		return recovered
	case r.Role == Start && r.asked.since == 0:
		return hidden
	case isSetUp, r.Role == Start:
		return background
	case r.asked.before == 0 && r.Role != Heartbeat:
		return isNew
	case r.waiting == 0 && v.now.Sub(r.asked.last) > quiet:
		return stopped
	case r.Role != Heartbeat:
		return running
	case isRejected:
		return recovered
	}
	return background
}

// errorsOf returns the errors since the fault, or all if there is no fault, the latest first.
func (v view) errorsOf(r *row) []errorTotal {
	errs := seq.Filter(r.errors, func(e errorTotal) bool { return e.since > 0 || v.faulted.IsZero() })
	slices.SortStableFunc(errs, func(a, b errorTotal) int { return b.last.Compare(a.last) })
	return errs
}

func (v view) latestError(r *row) errorTotal { return append(v.errorsOf(r), errorTotal{})[0] }

func (v view) isThrottled(r *row) bool { return r.throttled.After(v.faulted) }

func (v view) isOverdue(r *row) bool {
	waited := v.now.Sub(r.waitingSince)
	return r.waiting > 0 && (waited > longestPoll || waited > quiet && !r.isPoll())
}

// choose returns the rows with the highest ranks, in the order of their senders.
func choose(rows []*row) (chosen []*row) {
	byName := func(a, b *row) int {
		return cmp.Or(cmp.Compare(a.who, b.who), cmp.Compare(a.label(), b.label()), cmp.Compare(a.node, b.node))
	}
	slices.SortFunc(rows, func(a, b *row) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(b.Role, a.Role), byName(a, b))
	})
	type kind struct {
		who, request, topic, options string
		rank                         rank
	}
	// Each kind of row gets its place before any kind gets a second one.
	for limit := 1; limit <= maxAlike; limit++ {
		alike := map[kind]int{}
		for _, r := range rows {
			k := kind{r.who, r.Request, r.Topic, r.Options, r.rank}
			if alike[k]++; alike[k] == limit && len(chosen) < maxRows {
				chosen = append(chosen, r)
			}
		}
	}
	slices.SortFunc(chosen, byName)
	return chosen
}

// describe returns the counts, times and values of a row.
func (v view) describe(r *row) string {
	var parts []string
	add := func(format string, args ...any) { parts = append(parts, fmt.Sprintf(format, args...)) }
	switch asked := r.asked; {
	case v.faulted.IsZero():
		add("%s", v.counted(asked.before, "", asked.last))
	case asked.since == 0:
		add("%s; none since", v.counted(asked.before, " before the fault", asked.last))
	case asked.before == 0:
		add("new: %s", v.counted(asked.since, "", asked.last))
	default:
		add("%d before the fault; %s", asked.before, v.counted(asked.since, " since", asked.last))
	}
	errs := v.errorsOf(r)
	if r.inFlight > 0 && (len(errs) > 0 || r.isPoll()) { // The outcomes include theirs.
		add("%d in flight at the fault", r.inFlight)
	}
	for _, e := range errs[:min(len(errs), 2)] {
		earlier := seq.When(!v.faulted.IsZero() && e.before > 0, fmt.Sprintf(", as did %d before the fault", e.before))
		add("%s%s%s", v.counted(v.recent(e.events), " got "+e.name, e.last), e.position.phrase(", at position "), earlier)
	}
	switch delivered, succeeded := v.recent(r.delivered), v.recent(r.succeeded); {
	case r.isPoll() && delivered > 0:
		add("%s", v.counted(delivered, " got messages", r.delivered.last))
	case r.isPoll() && v.recent(r.asked) > 0:
		add("none got messages")
	case len(errs) > 0 && succeeded > 0:
		add("%s", v.counted(succeeded, " got no error", r.succeeded.last))
	}
	if n := v.recent(r.redelivered); n > 0 {
		add("%s", v.counted(n, r.redeliveryUnit(n), r.redelivered.last))
	}
	if r.waiting > 0 && v.now.Sub(r.waitingSince) > time.Second {
		add("%d without a response, the oldest sent %s%s", r.waiting, v.ago(r.waitingSince), r.waitingAt.phrase(", at position "))
	}
	if v.isThrottled(r) {
		add("throttled for %v, %s", r.throttle, v.ago(r.throttled))
	}
	switch values := seq.Join(", ", r.position.phrase("position "), printable(r.values)); {
	case values == "":
	case len(r.errors) > 0:
		add("last seen without an error: %s", values)
	default:
		add("last seen: %s", values)
	}
	return strings.Join(parts, "; ")
}

// phrase returns the position after some words, or "" if there is none.
func (p Position) phrase(words string) string {
	return seq.When(p.isSet, words+p.String())
}

// recent returns the count since the fault, or the whole count if there is no fault.
func (v view) recent(e events) int64 {
	if v.faulted.IsZero() {
		return e.before
	}
	return e.since
}

func (v view) counted(n int64, what string, last time.Time) string {
	if n == 1 {
		return fmt.Sprintf("1%s, %s", what, v.ago(last))
	}
	return fmt.Sprintf("%d%s, the last %s", n, what, v.ago(last))
}

func (v view) ago(t time.Time) string { return fmt.Sprint(v.now.Sub(t).Round(time.Second), " ago") }
