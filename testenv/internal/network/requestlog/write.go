package requestlog

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// FileName is the name of the log in a test's evidence.
const FileName = "requests.txt"

const (
	// With these limits, the log stays under 1 MB.
	maxTextBytes, maxLineBytes, maxListed = 100, 380, 250
	lineFormat                            = "%9s %9s %7s  %-7s %-12s %-6s %-16s %-44s %-15s %s"
)

type textLine struct {
	at   time.Time
	text string
}

// IsEmpty reports whether no client has connected.
func (l *Log) IsEmpty() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lastConn == 0
}

// Text returns the log as a table. Its times count from origin. pending begins with the oldest.
func (l *Log) Text(pending []Pending, origin time.Time) string {
	var text strings.Builder
	fmt.Fprintf(&text, lineFormat+"\n", "first", "last", "count", "conn", "node", "fault", "group", "request", "position", "outcome")
	for _, line := range l.textLines(pending, origin) {
		fmt.Fprintln(&text, shorten(line.text, maxLineBytes))
	}
	return text.String()
}

func (l *Log) textLines(pending []Pending, origin time.Time) (all []textLine) {
	l.mu.Lock()
	defer l.mu.Unlock()
	note := func(at time.Time, format string, args ...any) {
		all = append(all, textLine{at, fmt.Sprintf("%9s  ---- ", seconds(at, origin)) + fmt.Sprintf(format, args...)})
	}
	for _, m := range l.marks[:min(len(l.marks), maxListed)] {
		note(m.at, "%s", printable(m.text))
	}
	if l.dropped.lines > 0 {
		note(l.dropped.first, "the log is full, so %d lines from here to %s are left out; it keeps those around faults",
			l.dropped.lines, seconds(l.dropped.last, origin))
	}
	if l.unlisted > 0 {
		note(time.Now(), "the log is full, so %d requests are left out", l.unlisted)
	}
	waiting := linesOf(pending)
	for _, run := range slices.Concat(l.lines, waiting[:min(len(waiting), maxListed)]) {
		all = append(all, textLine{run.first, run.text(origin)})
	}
	slices.SortStableFunc(all, func(a, b textLine) int { return a.at.Compare(b.at) })
	return all
}

// linesOf returns a line for the pending requests of each connection and subject.
func linesOf(pending []Pending) (all []*line) {
	type key struct {
		conn   *Conn
		stream *stream
	}
	runs := map[key]*line{}
	for _, p := range pending {
		if p.stream == nil {
			continue
		}
		k := key{p.conn, p.stream}
		if runs[k] == nil {
			runs[k] = p.newLine(p.currentTouch())
			all = append(all, runs[k])
		}
		runs[k].extend(p, Result{Error: "no response yet", Position: p.position})
	}
	return all
}

func (run *line) text(origin time.Time) string {
	last := ""
	conn := strconv.Itoa(run.firstConn)
	position := run.lowest.String()
	r := run.latest
	if run.count > 1 {
		last = seconds(run.last, origin)
	}
	if run.conn.id != run.firstConn {
		conn += ".." + strconv.Itoa(run.conn.id)
	}
	if run.highest != run.lowest {
		position += ".." + run.highest.String()
	}
	outcome := seq.Join(", ",
		cmp.Or(r.Error, seq.When(r.IsOneWay, "sent"), "ok"),
		seq.When(run.key.isPoll() && r.Error == "", fmt.Sprintf("%d with messages", run.withData)),
		seq.When(run.redeliveries > 0, fmt.Sprint(run.redeliveries, run.key.redeliveryUnit(run.redeliveries))),
		seq.When(r.Throttle > 0, fmt.Sprint("throttled for up to ", r.Throttle)),
		printable(r.Values),
		seq.When(run.key.isOfWitness, "by the fresh client of env.Witness"),
	)
	return fmt.Sprintf(lineFormat, seconds(run.first, origin), last, strconv.FormatInt(run.count, 10), conn, dash(run.key.node),
		dash(string(run.touch)), dash(run.key.Group), run.key.label(), dash(position), outcome)
}

// isPoll reports whether the responses may deliver messages.
func (s Subject) isPoll() bool { return s.Role == Receive && s.Options != FromBroker }

// redeliveryUnit returns the words after a count of redeliveries. Those of a poll need a unit, because its other counts are
// of responses.
func (s Subject) redeliveryUnit(n int64) string {
	switch {
	case !s.isPoll():
		return " marked as redelivered"
	case n == 1:
		return " message marked as redelivered"
	}
	return " messages marked as redelivered"
}

// label returns the request with its topic, partition and options, such as "Fetch orders/0 (read_committed)".
func (s Subject) label() string {
	text := seq.Join(" ", printable(s.Request), seq.Join("/", printable(s.Topic), printable(s.Partition)))
	return text + seq.When(s.Options != "", " ("+printable(s.Options)+")")
}

func seconds(at, origin time.Time) string { return fmt.Sprintf("%.3fs", at.Sub(origin).Seconds()) }

func dash(text string) string { return cmp.Or(printable(text), "-") }

// printable returns a peer's text in a form that fits into one line.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return '?'
	}, shorten(text, maxTextBytes))
}

// shorten keeps both ends of a text, because names often differ only in a suffix.
func shorten(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	const ellipsis = "..."
	end := (limit - len(ellipsis)) / 2
	return strings.ToValidUTF8(text[:end]+ellipsis+text[len(text)-end:], "")
}
