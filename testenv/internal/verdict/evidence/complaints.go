package evidence

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Complaint is a kind of error in a Java program's log: records with the same words, apart from
// numbers, and the same exceptions.
type Complaint struct {
	// Text is the first such record since the fault, or else the first one before it, without its stack trace.
	Text string
	// Count is the number of such records since the fault.
	Count int
	// Before is the number of such records before the fault.
	Before int
	// At is the time of the record in Text, as the log has it.
	At string
}

// Kind returns what the records of a complaint have in common.
func (c Complaint) Kind() string {
	return number.ReplaceAllString(recordStart.ReplaceAllString(c.Text, ""), "#")
}

var (
	// recordStart matches the time with which every record of the brokers' logs begins.
	recordStart = regexp.MustCompile(`^\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d\S*\s+`)
	levelWord   = regexp.MustCompile(`\b(TRACE|DEBUG|INFO|WARN|ERROR|FATAL)\b`)
	// thrown matches a line that names an exception; deadly matches a fatal error that is logged
	// without time and level.
	thrown = regexp.MustCompile(`^(Caused by: |Exception in thread |([a-z]\w*\.)+[\w$]*(Exception|Error)\b)`)
	deadly = regexp.MustCompile(`^(Exception in thread |Terminating due to |Aborting due to |# There is insufficient memory)`)
	number = regexp.MustCompile(`\b[0-9a-fA-F]{8,}\b|\d+`)
)

const (
	// recordLines and lineLimit bound the part of a record that is kept. lineTail is the part of that limit for the end of a
	// line, which may name an exception.
	recordLines = 6
	lineLimit   = 600
	lineTail    = 200
)

// ErrorSummary reads a log and returns its errors, and its warnings with an exception, in the
// order of their first appearance. before is the length of the log at the time of the fault.
func ErrorSummary(log io.Reader, before int64) ([]Complaint, error) {
	return summarize(log, before, func(level, text string, throws bool) string {
		return seq.When(level == "ERROR" || level == "FATAL" || level == "WARN" && throws, text)
	})
}

// extract returns the part of a record that is counted, or "". throws says that a stack trace follows it. level is
// empty for most records that are neither a warning nor an error.
type extract func(level, text string, throws bool) string

func summarize(log io.Reader, before int64, part extract) ([]Complaint, error) {
	c := complaints{seen: map[string]*Complaint{}, before: before, part: part}
	lines := bufio.NewReader(log)
	for atEnd := false; !atEnd; {
		line, err := lines.ReadString('\n')
		atEnd = errors.Is(err, io.EOF)
		if err != nil && !atEnd {
			return nil, fmt.Errorf("read the log: %w", err)
		}
		c.line(strings.TrimRight(line, "\r\n"))
		c.at += int64(len(line))
	}
	c.flush()
	return seq.Map(c.order, func(one *Complaint) Complaint { return *one }), nil
}

type complaints struct {
	part       extract
	seen       map[string]*Complaint
	order      []*Complaint
	at, before int64 // offsets in the log: the current line, and the time of the fault

	level  string
	early  bool // the record was logged before the fault
	record []string
	throws bool
}

func (c *complaints) line(line string) {
	// The message of an exception may begin with a line break.
	lacksMessage := len(c.record) > 1 && strings.HasSuffix(c.record[len(c.record)-1], ": ")
	switch {
	case strings.HasPrefix(line, "\tat "):
	case recordStart.MatchString(line):
		level := ""
		head := line[:min(len(line), lineLimit)]
		// The pattern is too slow to try on every line.
		if strings.Contains(head, "WARN") || strings.Contains(head, "ERROR") || strings.Contains(head, "FATAL") {
			level = levelWord.FindString(head)
		}
		c.begin(level, line)
	case deadly.MatchString(line):
		c.begin("FATAL", line)
	case thrown.MatchString(line):
		c.throws = true
		if len(c.record) > 0 { // The innermost cause comes last, so it replaces its predecessor in a full record.
			c.record = append(c.record[:min(len(c.record), recordLines-1)], Shorten(line, lineLimit, lineTail))
		}
	case lacksMessage:
		c.record[len(c.record)-1] += Shorten(line, lineLimit, 0)
	}
}

func (c *complaints) begin(level, line string) {
	c.flush()
	c.level = level
	c.record = []string{Shorten(line, lineLimit, lineTail)}
	c.throws = false
	c.early = c.at < c.before
}

func (c *complaints) flush() {
	if len(c.record) == 0 {
		return
	}
	text := c.part(c.level, strings.Join(c.record, "\n"), c.throws)
	if text == "" {
		return
	}
	kind := Complaint{Text: text}.Kind()
	one := c.seen[kind]
	if one == nil {
		one = &Complaint{}
		c.seen[kind] = one
		c.order = append(c.order, one)
	}
	if one.Text == "" || !c.early && one.Count == 0 {
		one.Text = text
		one.At = strings.TrimSpace(recordStart.FindString(c.record[0]))
	}
	if c.early {
		one.Before++
	} else {
		one.Count++
	}
}
