package service

import (
	"encoding/json"
	"strconv"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// converter does the work of go tool test2json, which needs a Go installation.
type converter struct {
	out *json.Encoder
	// test is the one that output belongs to, or empty for the package.
	test string
	// logs has the end of the service's log by test.
	logs map[string]string
}

// Package testing marks its output with these bytes.
const (
	framing    = '\x16' // ^V begins the lines that it prints itself.
	errorBegin = '\x0f' // ^O and ^N enclose an error.
	errorEnd   = '\x0e'
	escaping   = '\x1b' // ^[ precedes any of the four that a test has logged.
)

// cutAtFraming splits a line at its first unescaped ^V. It returns the output before that without marks.
func cutAtFraming(line string) (output, event string, isEvent bool) {
	var plain []byte
	for i := 0; i < len(line); i++ {
		switch b := line[i]; {
		case b == framing:
			return string(plain), line[i+1:], true
		case b == escaping && i+1 < len(line) && isMark(line[i+1]):
			i++
			plain = append(plain, line[i])
		case b != errorBegin && b != errorEnd:
			plain = append(plain, b)
		}
	}
	return string(plain), "", false
}

func isMark(b byte) bool { return b == framing || b == errorBegin || b == errorEnd || b == escaping }

func (c *converter) emit(e results.Event) {
	e.Package = "service"
	e.Test = c.test
	_ = c.out.Encode(e) // a collector never fails
}

func (c *converter) line(line string) {
	before, text, isEvent := cutAtFraming(line)
	if before != "" {
		c.emit(results.Event{Action: "output", Output: before})
	}
	if !isEvent {
		return
	}
	e, isFrame := results.ParseFrame(text)
	if !isFrame {
		return
	}
	c.test = e.Test
	if e.Key == evidence.ServiceLogAttr {
		c.logs[c.test], _ = strconv.Unquote(e.Value)
		return
	}
	c.emit(e)
}

func (c *converter) end(err error) {
	c.test = ""
	if err == nil {
		c.emit(results.Event{Action: "pass"})
		return
	}
	c.emit(results.Event{Action: "output", Output: err.Error() + "\n"})
	c.emit(results.Event{Action: "fail"})
}
