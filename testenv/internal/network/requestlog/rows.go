package requestlog

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

const (
	// A message has at most maxRows rows. At most maxAlike of them differ only in their node or partition.
	maxRows, maxAlike = 8, 2
	// reservedRows of them go to the failure's partition first.
	reservedRows = 5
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
	// connection is empty unless several connections send these fetches.
	connection string
	rank       rank
	// isOfFailure says that the requests are about the partition of the [Failure].
	isOfFailure bool
}

// Failure is what the rows need to know about a failure.
type Failure struct {
	// Origin is the start of the timeline's clock. WaitBegan is zero unless a wait has failed.
	Origin, WaitBegan time.Time
	// Topic and Partition say where the first bad message is. They are empty if that is not known.
	Topic, Partition string
}

// view has the times to which rows refer.
type view struct {
	Failure
	faulted, now time.Time
}

// Rows returns a table of the requests that fail, are new or have stopped since the first fault, and of those that carry
// messages, the most telling first. It returns "" if there are none. Without a fault, the short series of requests that
// ended before the failed wait began have the lowest rank. The requests of a witness never count. pending begins with
// the oldest.
func (l *Log) Rows(pending []Pending, f Failure) string {
	l.mu.Lock()
	v := view{Failure: f, faulted: l.faulted, now: time.Now()}
	rows := l.rows(pending)
	unlisted := l.unlisted
	l.mu.Unlock()
	for _, r := range rows {
		// The requests of an unpartitioned topic, and those to RocketMQ's proxy, name no partition.
		r.isOfFailure = f.Topic != "" && r.Topic == f.Topic && (r.Partition == f.Partition || r.Partition == "")
		r.rank = v.rank(r)
	}
	rows = slices.DeleteFunc(rows, func(r *row) bool { return r.rank == hidden })
	if len(rows) == 0 {
		return ""
	}
	chosen := choose(rows)
	lines := v.table(chosen, rows)
	if more := len(rows) - len(chosen); more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more in %s, which -artifacts keeps", more, FileName))
	}
	if unlisted > 0 {
		lines = append(lines, fmt.Sprintf("the log is full, so %d requests are not counted", unlisted))
	}
	return strings.Join(lines, "\n")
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
		connection := ""
		switch {
		case key.isOfWitness:
			continue
		case fetchers[shared(key)] < 2:
			key.conn = 0
		case key.conn == 0:
			connection = "closed"
		default:
			connection = strconv.Itoa(key.conn)
		}
		if rows[key] == nil {
			rows[key] = &row{streamKey: key, connection: connection}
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
			r.waitingSince = p.asked
			r.waitingAt = p.position
		}
		r.waiting++
	}
	return all
}

func (v view) rank(r *row) rank {
	e := v.latestError(r)
	isRejected := isRejection(e.name)
	keepsFailing := isRejected && (e.last.After(r.succeeded.last) || v.now.Sub(e.last) < quiet)
	isSetUp := v.faulted.IsZero() && r.asked.last.Before(v.WaitBegan) && r.asked.last.Sub(r.asked.first) < time.Second
	isOld := !v.faulted.IsZero() && r.asked.since == 0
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
	case r.Role == Start && isOld && !isRejected: // A subscription's type and start position last.
		if r.Group != "" && r.Options != "" {
			return background
		}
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
	case isOld && r.waiting == 0 && v.faulted.Sub(r.asked.last) > quiet && !r.isOfFailure:
		return background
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

// isTelling reports whether a row shows the work of the clients in the failure's partition.
func (r *row) isTelling() bool { return r.isOfFailure && r.rank < background }

// place orders the rows: those that fail, then those of the failure's partition, and then the others.
func (r *row) place() int {
	switch {
	case r.rank == failing && r.isOfFailure:
		return 0
	case r.rank == failing:
		return 1
	case r.isTelling():
		return 2
	}
	return 3
}

// choose returns the rows to show, the most telling first.
func choose(rows []*row) []*row {
	slices.SortFunc(rows, func(a, b *row) int {
		return cmp.Or(
			cmp.Compare(a.place(), b.place()), cmp.Compare(a.rank, b.rank), cmp.Compare(b.Role, a.Role), cmp.Compare(a.Group, b.Group),
			cmp.Compare(a.label(), b.label()), cmp.Compare(a.node, b.node), cmp.Compare(a.connection, b.connection),
		)
	})
	isChosen := map[*row]bool{}
	for _, r := range rows {
		if r.isTelling() && len(isChosen) < reservedRows {
			isChosen[r] = true
		}
	}
	type kind struct {
		group, connection, request, topic, options string
		rank                                       rank
	}
	// Each kind of row gets its place before any kind gets a second one.
	for limit := 1; limit <= maxAlike; limit++ {
		alike := map[kind]int{}
		for _, r := range rows {
			k := kind{r.Group, r.connection, r.Request, r.Topic, r.Options, r.rank}
			alike[k]++
			if (alike[k] == limit || r.isTelling()) && len(isChosen) < maxRows {
				isChosen[r] = true
			}
		}
	}
	return seq.Filter(rows, func(r *row) bool { return isChosen[r] })
}
