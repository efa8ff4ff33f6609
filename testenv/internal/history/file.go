package history

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"
)

// FileName is the name of a history in a test's evidence.
const FileName = "history.jsonl"

// format is the file format's version. Raise it if older releases would misjudge a new history.
const format = 1

// The limits of [Load]. The largest claim has about 100,000 records.
const (
	maxRecords = 4 << 20
	// maxMentions limits the total length of all spans, and so the time and memory that loading a small file can take.
	maxMentions = 8 * maxRecords
	maxLine     = 256 << 20
)

// header is the first line of a saved history. Each further line is an [Event].
type header struct {
	Format   int       `json:"history_format"`
	Began    time.Time `json:"began"`
	Promises Promises  `json:"promises"`
}

// Save writes the history as JSON lines.
func (h *History) Save(w io.Writer) error {
	buffered := bufio.NewWriter(w)
	lines := json.NewEncoder(buffered)
	if err := lines.Encode(header{format, h.began, h.Promises()}); err != nil {
		return err
	}
	for e := range h.Events() {
		if err := lines.Encode(e); err != nil {
			return err
		}
	}
	return buffered.Flush()
}

// Load reads what [History.Save] has written. It rejects a history with more than 4,194,304 records.
func Load(r io.Reader) (*History, error) {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, maxLine)
	var head header
	if !lines.Scan() || json.Unmarshal(lines.Bytes(), &head) != nil || head.Format == 0 {
		if err := lines.Err(); err != nil {
			return nil, err
		}
		return nil, errors.New("not a history: the first line has no history_format")
	}
	if head.Format != format {
		return nil, fmt.Errorf("the history has format %d, and this release reads format %d", head.Format, format)
	}
	h := New(head.Promises)
	h.began = head.Began
	mentions := 0
	for line := 2; lines.Scan(); line++ {
		if len(bytes.TrimSpace(lines.Bytes())) == 0 {
			continue
		}
		var e Event
		err := json.Unmarshal(lines.Bytes(), &e)
		if err == nil {
			err = h.state.validate(e)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", line, err)
		}
		exceedsRecords := e.Kind == Sent && e.N > maxRecords-h.state.Len()
		exceedsMentions := e.N > maxMentions-mentions
		if exceedsRecords || exceedsMentions {
			return nil, fmt.Errorf("line %d: the history is too large: the limit is %d records", line, maxRecords)
		}
		mentions += e.N
		h.add(e)
	}
	if err := lines.Err(); err != nil {
		return nil, err
	}
	return h, nil
}
