package requestlog

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

// connection is a [link.Conn] whose condition a test sets.
type connection struct {
	link.Conn
	condition link.Condition
}

func (c *connection) Condition() link.Condition { return c.condition }

var (
	fetch  = Subject{Request: "Fetch", Topic: "orders", Partition: "0", Role: Receive}
	commit = Subject{Request: "OffsetCommit", Group: "billing", Topic: "orders", Partition: "0", Role: Acknowledge}
	send   = Subject{Request: "Produce", Topic: "orders", Partition: "0", Role: Send}
	lock   = Subject{Request: "LOCK_BATCH_MQ", Group: "billing", Topic: "orders", Partition: "0", Role: Lookup}
	lookup = Subject{Request: "Metadata", Role: Lookup}
)

func with(s Subject, change func(*Subject)) Subject {
	change(&s)
	return s
}

// repeat sends a request once a second.
func repeat(c *Conn, s Subject, times int, r Result) {
	for range times {
		c.Ask(s, Position{}).End(r)
		time.Sleep(time.Second)
	}
}

// squeezed returns the lines of a table with single spaces.
func squeezed(table string) (lines []string) {
	for line := range strings.Lines(table) {
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	return lines
}

func TestRowsShowWhatHasChangedSinceTheFault(t *testing.T) {
	got := Result{HasMessages: true, Position: Offset(7), Values: "high watermark 9"}
	var pending []Pending
	for name, tt := range map[string]struct {
		before, after func(*Log, *Conn)
		want          []string
	}{
		"one of two groups stops": {
			func(_ *Log, c *Conn) { repeat(c, commit, 3, Result{}) },
			func(_ *Log, c *Conn) { repeat(c, with(commit, func(s *Subject) { s.Group = "audit" }), 10, Result{}) },
			[]string{
				"audit OffsetCommit orders/0, kafka-1 new: 10, the last 1s ago",
				"billing OffsetCommit orders/0, kafka-1 3 before the fault, the last 11s ago; none since",
			},
		},
		"one of two fetchers stops": {
			func(_ *Log, c *Conn) { repeat(c, fetch, 2, got) },
			func(l *Log, _ *Conn) { repeat(l.Open("kafka-1", new(connection)), fetch, 10, Result{}) },
			[]string{
				"connection 1 Fetch orders/0, kafka-1 2 before the fault, the last 11s ago; none since; " +
					"last seen: position 7, high watermark 9",
				"connection 2 Fetch orders/0, kafka-1 new: 10, the last 1s ago; none got messages",
			},
		},
		"a fetcher reconnects": {
			func(_ *Log, c *Conn) { repeat(c, fetch, 2, Result{}) },
			func(l *Log, c *Conn) {
				c.Ask(fetch, Position{}).End(Result{Error: ConnectionEnded})
				c.Close()
				repeat(l.Open("kafka-1", new(connection)), fetch, 2, got)
			},
			[]string{"consumer Fetch orders/0, kafka-1 2 before the fault; 3 since, the last 1s ago; " +
				"1 got no response before the connection ended, 2s ago; 2 got messages, the last 1s ago; " +
				"last seen without an error: position 7, high watermark 9"},
		},
		"an error ends": {
			func(_ *Log, c *Conn) { repeat(c, send, 1, Result{Error: "EARLIER"}) },
			func(_ *Log, c *Conn) {
				repeat(c, send, 2, Result{Error: "NOT_LEADER"})
				repeat(c, send, 1, Result{Throttle: time.Minute})
			},
			[]string{"producer Produce orders/0, kafka-1 1 before the fault; 3 since, the last 1s ago; " +
				"2 got NOT_LEADER, the last 2s ago; 1 got no error, 1s ago; throttled for 1m0s, 1s ago"},
		},
		"a commit in flight is rejected": {
			func(l *Log, c *Conn) {
				c.Ask(commit, Offset(11)).End(Result{})
				inFlight := c.Ask(commit, Offset(17))
				l.BeginFault("an eviction")
				inFlight.End(Result{Error: "UNKNOWN_MEMBER_ID"})
			},
			func(_ *Log, c *Conn) {
				pending = append(pending, c.Ask(commit, Offset(18)))
				time.Sleep(2 * time.Second)
			},
			[]string{"billing OffsetCommit orders/0, kafka-1 2 before the fault; 1 since, 2s ago; 1 in flight at the fault; " +
				"1 got UNKNOWN_MEMBER_ID, 2s ago, at position 17; 1 without a response, the oldest sent 2s ago, at position 18; " +
				"last seen without an error: position 11"},
		},
		"a redelivery is not the latest message": {
			func(*Log, *Conn) {},
			func(_ *Log, c *Conn) {
				repeat(c, fetch, 1, Result{HasMessages: true, Redeliveries: 5, Position: Offset(3)})
				repeat(c, fetch, 1, got)
			},
			[]string{"consumer Fetch orders/0, kafka-1 new: 2, the last 1s ago; 2 got messages, the last 1s ago; " +
				"5 messages marked as redelivered, the last 2s ago; last seen: position 7, high watermark 9"},
		},
		"an error precedes the fault": {
			func(_ *Log, c *Conn) { repeat(c, commit, 2, Result{Error: ConnectionEnded}) },
			func(_ *Log, c *Conn) { repeat(c, commit, 1, Result{Error: ConnectionEnded}) },
			[]string{"billing OffsetCommit orders/0, kafka-1 2 before the fault; 1 since, 1s ago; " +
				"1 got no response before the connection ended, 1s ago, as did 2 before the fault"},
		},
		"a lock is rejected before and since": {
			func(_ *Log, c *Conn) { repeat(c, lock, 1, Result{Error: "no lock"}) },
			func(_ *Log, c *Conn) {
				repeat(c, lock, 1, Result{Error: "no lock"})
				repeat(c, with(lock, func(s *Subject) { s.Partition = "1" }), 1, Result{})
				time.Sleep(15 * time.Second)
			},
			[]string{"billing LOCK_BATCH_MQ orders/0, kafka-1 1 before the fault; 1 since, 17s ago; " +
				"1 got no lock, 17s ago, as did 1 before the fault"},
		},
		"a lookup hangs": {
			func(_ *Log, c *Conn) { repeat(c, lookup, 1, Result{}) },
			func(_ *Log, c *Conn) {
				pending = append(pending, c.Ask(lookup, Position{}))
				time.Sleep(20 * time.Second)
			},
			[]string{"client Metadata, kafka-1 1 before the fault; 1 since, 20s ago; 1 without a response, the oldest sent 20s ago"},
		},
		"lookups work, or fail as before": {
			func(_ *Log, c *Conn) {
				repeat(c, with(lookup, func(s *Subject) { s.Topic = "x" }), 1, Result{Error: "UNKNOWN"})
			},
			func(_ *Log, c *Conn) {
				repeat(c, lookup, 3, Result{})
				repeat(c, with(lookup, func(s *Subject) { s.Topic = "x" }), 1, Result{Error: "UNKNOWN"})
			},
			nil,
		},
		"a start position precedes the fault": {
			func(_ *Log, c *Conn) {
				repeat(c, Subject{Request: "SUBSCRIBE", Group: "billing", Options: "Latest", Role: Start}, 1, Result{})
			},
			func(*Log, *Conn) {},
			[]string{"billing SUBSCRIBE (Latest), kafka-1 1 before the fault, 1s ago; none since"},
		},
		"a witness sends": {
			func(*Log, *Conn) {},
			func(l *Log, _ *Conn) {
				repeat(l.Open("kafka-1", &connection{condition: link.Condition{IsOfWitness: true}}), send, 1, Result{})
			},
			nil,
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := new(Log)
			c := l.Open("kafka-1", new(connection))
			pending = nil
			tt.before(l, c)
			l.BeginFault("a kill")
			tt.after(l, c)
			assert.Equal(t, tt.want, squeezed(l.Rows(pending, time.Time{})), name)
		})
	}
}

func TestRowsOfACaseWithoutAFaultHaveTheSendsBeforeItsWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := new(Log)
		c := l.Open("", new(connection))
		repeat(c, send, 1, Result{})
		wait := time.Now()
		repeat(c, Subject{Request: "ListOffsets", Options: "latest", Role: Start}, 2, Result{Position: Offset(3)})
		assert.Equal(t, []string{
			"client ListOffsets (latest) 2, the last 1s ago; last seen: position 3", "producer Produce orders/0 1, 3s ago",
		}, squeezed(l.Rows(nil, wait)))
	})
}

func TestManyPartitionsDoNotHideARareRequest(t *testing.T) {
	l := new(Log)
	c := l.Open("", new(connection))
	l.BeginFault("a kill")
	for p := range 50 {
		c.Ask(with(send, func(s *Subject) { s.Partition = fmt.Sprint(p) }), Position{}).End(Result{Error: "NOT_LEADER"})
	}
	c.Ask(Subject{Request: "SEEK"}, Position{}).End(Result{})
	rows := squeezed(l.Rows(nil, time.Time{}))
	require.Len(t, rows, 4)
	assert.Contains(t, rows[0], "SEEK")
	assert.Contains(t, rows[3], "48 more")
}

func TestLinesCollapseRunsAndShowTheFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, origin, conn := new(Log), time.Now(), new(connection)
		c := l.Open("kafka-1", conn)
		for offset := range int64(3) {
			c.Ask(fetch, Offset(offset)).End(Result{HasMessages: offset > 0})
			repeat(c, commit, 1, Result{})
		}
		l.BeginFault("a fault")
		repeat(c, commit, 1, Result{})
		hit := c.Ask(commit, Offset(3))
		conn.condition.Hits++
		hit.End(Result{Error: "NOT_COORDINATOR"})
		conn.condition = link.Condition{IsDisturbed: true, DropsResponses: true}
		repeat(c, send, 1, Result{Error: ResponseDropped})
		conn.condition = link.Condition{}
		l.EndFault("a fault", false)
		pending := c.Ask(with(send, func(s *Subject) { s.Topic = "a\nb" }), Position{})
		assert.Equal(t, []string{
			"first last count conn node fault group request position outcome",
			"0.000s 2.000s 3 1 kafka-1 - - Fetch orders/0 0..2 ok, 2 with messages",
			"0.000s 2.000s 3 1 kafka-1 - billing OffsetCommit orders/0 - ok",
			"3.000s ---- the fault begins: a fault",
			"3.000s 1 1 kafka-1 active billing OffsetCommit orders/0 - ok",
			"4.000s 1 1 kafka-1 hit billing OffsetCommit orders/0 3 NOT_COORDINATOR",
			"4.000s 1 1 kafka-1 hit - Produce orders/0 - a response that the fault dropped",
			"5.000s ---- the fault is over: a fault",
			"5.000s 1 1 kafka-1 - - Produce a?b/0 - no response yet",
		}, squeezed(l.Text([]Pending{pending}, origin)))
	})
}

func TestPositionThatGoesBackBeginsALine(t *testing.T) {
	message := Subject{Request: "MESSAGE", Options: FromBroker, Role: Receive}
	entry := func(n int64) Position { return Entry(3, n) }
	for name, tt := range map[string]struct {
		subject Subject
		at      func(int64) Position
		want    []string
	}{
		"deliveries":                {message, entry, []string{"3:5..3:6", "3:1..3:7"}},
		"fetches":                   {fetch, Offset, []string{"5..6", "1..7"}},
		"commits":                   {commit, Offset, []string{"5..6", "1..7"}},
		"Pulsar's acknowledgements": {Subject{Request: "ACK", Role: Acknowledge}, entry, []string{"3:1..3:7"}},
	} {
		l := new(Log)
		c := l.Open("", new(connection))
		for _, n := range []int64{5, 6, 6, 1, 7} {
			c.Ask(tt.subject, tt.at(n)).End(Result{})
		}
		assert.Equal(t, tt.want, regexp.MustCompile(`\S+\.\.\S+`).FindAllString(l.Text(nil, time.Now()), -1), name)
	}
}

func TestFullLogKeepsTheTimeAroundEachFault(t *testing.T) {
	const partitions, seconds = 100, 200
	for _, faults := range [][]int{{30}, {30, 100, 170}} {
		synctest.Test(t, func(t *testing.T) {
			l, origin := new(Log), time.Now()
			c := l.Open("", new(connection))
			for second := range seconds {
				var r Result
				if slices.Contains(faults, second) {
					l.BeginFault("a fault")
					r.Error = fmt.Sprint("ERROR_AT_", second, "s")
				} else if slices.Contains(faults, second-1) {
					l.EndFault("a fault", false)
				}
				r.Values = fmt.Sprint("second ", second, ";")
				for p := range partitions {
					for _, s := range []Subject{send, fetch, commit} {
						s.Partition = fmt.Sprint(p)
						c.Ask(s, Position{}).End(r)
					}
				}
				time.Sleep(time.Second)
			}
			text := l.Text(nil, origin)
			for _, second := range faults {
				assert.Equal(t, 3*partitions, strings.Count(text, fmt.Sprint("ERROR_AT_", second, "s")), "the fault at %d of %v", second, faults)
			}
			if len(faults) == 1 {
				assert.Equal(t, 3*partitions, strings.Count(text, "second 29;"), "before the fault")
				assert.Equal(t, 3*partitions, strings.Count(text, "\n  31.000s   3"), "after the fault")
				assert.Equal(t, 3*partitions, strings.Count(text, "second 199;"), "at the end")
			}
			assert.Contains(t, text, "the log is full")
			assert.Less(t, strings.Count(text, "\n"), maxLines+10)
		})
	}
}

func TestLogStaysUnderOneMegabyte(t *testing.T) {
	long := strings.Repeat("é", 500)
	for name, tt := range map[string]struct {
		requests, maxBytes int
		subject            func(i int) Subject
	}{
		"a million messages": {1_000_000, 20_000, func(int) Subject { return send }},
		"endless long names": {30_000, 1_000_000, func(i int) Subject {
			return Subject{long, long, fmt.Sprint(long, i), long, long, Send}
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := new(Log)
			c := l.Open(long, new(connection))
			var pending []Pending
			for i := range tt.requests {
				if p := c.Ask(tt.subject(i), Offset(int64(i))); i%100 != 1 || tt.requests > 100_000 {
					p.End(Result{})
				} else {
					pending = append(pending, p)
				}
				if i%10_000 == 0 {
					time.Sleep(time.Second)
				}
			}
			assert.Less(t, len(l.Text(pending, time.Now())), tt.maxBytes, name)
		})
	}
}
