package evidence

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// Complaint is a kind of error in a Java program's log: records with the same words, apart from
// numbers, and the same exceptions.
type Complaint struct {
	// Text is the first such record, without its stack trace.
	Text string
	// Count is the number of such records since the fault.
	Count int
	// Before is the number of such records before the fault.
	Before int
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
	// exceptionClass matches the qualified name of an exception, followed by its message or the end of its line. A logger
	// with such a name is followed by a space.
	exceptionClass = regexp.MustCompile(`(?m)\b(?:[a-z]\w*\.)+([\w$]*(?:Exception|Error))(?::|$)`)
)

const (
	// recordLines and lineLimit bound the part of a record that is kept.
	recordLines = 6
	lineLimit   = 400
)

// ErrorSummary reads a log and returns its errors, and its warnings with an exception, in the
// order of their first appearance. before is the length of the log at the time of the fault:
// earlier records are only counted.
func ErrorSummary(log io.Reader, before int64) ([]Complaint, error) {
	all, err := summarize(log, before, func(level, text string, throws bool) string {
		if level == "WARN" && !throws {
			return ""
		}
		return text
	})
	return seq.Filter(all, func(c Complaint) bool { return c.Count > 0 }), err
}

// proxysOwnTopic is in the errors with which a RocketMQ proxy keeps looking for other proxies, whatever its clients do.
const proxysOwnTopic = "DefaultHeartBeatSyncerTopic"

// ofClosedConnection matches what a broker logs about any connection that its client or a fault has closed.
var ofClosedConnection = regexp.MustCompile(`ClosedChannelException|Connection reset|Broken pipe|CANCELLED: |: call already cancelled` +
	`|^EOFException(: null)?$`)

// NewException returns the most frequent exception in a log's errors and warnings that did not occur before the fault, or
// zero. Its Text is the innermost cause, without the package of its class. The exceptions of a closed connection do
// not count. before is as in [ErrorSummary].
func NewException(log io.Reader, before int64) (most Complaint, _ error) {
	all, err := summarize(log, before, func(_, text string, _ bool) string {
		found := exceptionClass.FindAllStringSubmatchIndex(text, -1)
		if found == nil || strings.Contains(text, proxysOwnTopic) {
			return ""
		}
		innermost := found[len(found)-1]
		classStart := innermost[2] // The pattern's first group is the class name without its package.
		cause, _, _ := strings.Cut(text[classStart:], "\n")
		if ofClosedConnection.MatchString(cause) {
			return ""
		}
		return OneLine(cause)
	})
	for _, c := range all {
		if c.Before == 0 && c.Count > most.Count {
			most = c
		}
	}
	return most, err
}

// extract returns the part of a warning or an error that is counted, or "". throws says that a stack trace follows it.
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
		if len(c.record) > 0 && len(c.record) < recordLines {
			c.record = append(c.record, clip(line))
		}
	}
}

func (c *complaints) begin(level, line string) {
	c.flush()
	c.level = level
	c.record = []string{clip(line)}
	c.throws = false
	c.early = c.at < c.before
}

func (c *complaints) flush() {
	if c.level != "WARN" && c.level != "ERROR" && c.level != "FATAL" {
		return
	}
	text := c.part(c.level, strings.Join(c.record, "\n"), c.throws)
	if text == "" {
		return
	}
	kind := number.ReplaceAllString(recordStart.ReplaceAllString(text, ""), "#")
	one := c.seen[kind]
	if one == nil {
		one = &Complaint{}
		c.seen[kind] = one
		c.order = append(c.order, one)
	}
	switch {
	case c.early:
		one.Before++
	case one.Count == 0:
		one.Text = text
		fallthrough
	default:
		one.Count++
	}
}

func clip(line string) string {
	if len(line) > lineLimit {
		return strings.ToValidUTF8(line[:lineLimit], "") + "..."
	}
	return line
}
