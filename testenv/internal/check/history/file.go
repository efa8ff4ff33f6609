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
	// MaxRecords limits the records that were sent.
	MaxRecords = 4 << 20
	// MaxLine limits the bytes of one event.
	MaxLine = 256 << 20
	// maxMentions limits the total length of all spans, and so the time that loading a small file can take.
	maxMentions = 8 * MaxRecords
	// maxValues limits the values in one event, which take ten times their size once they are decoded.
	maxValues = 4 * MaxRecords
)

// ErrTooLarge is the error of a history that exceeds a limit.
var ErrTooLarge = errors.New("the history is too large")

// header is the first line of a saved history. Each further line is an [Event].
type header struct {
	Format   int           `json:"history_format"`
	Began    time.Time     `json:"began"`
	Promises savedPromises `json:"promises"`
}

type savedPromises struct {
	// Strict is the opposite of [Promises.Lenient].
	Strict bool `json:"strict,omitempty"`
	Promises
}

// Save writes the history as JSON lines.
func (h *History) Save(w io.Writer) error {
	buffered := bufio.NewWriter(w)
	lines := json.NewEncoder(buffered)
	promises := savedPromises{Strict: !h.Promises().Lenient, Promises: h.Promises()}
	if err := lines.Encode(header{format, h.began, promises}); err != nil {
		return err
	}
	for e := range h.Events() {
		if err := lines.Encode(e); err != nil {
			return err
		}
	}
	return buffered.Flush()
}

// Load reads what [History.Save] has written. It rejects a history beyond the limits with [ErrTooLarge].
func Load(r io.Reader) (*History, error) {
	lines := bufio.NewReader(r)
	line, err := readLine(lines)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("line 1: %w", err)
	}
	var head header
	if json.Unmarshal(line, &head) != nil || head.Format == 0 {
		return nil, errors.New("not a history: the first line has no history_format")
	}
	if head.Format != format {
		return nil, fmt.Errorf("the history has format %d, and this release reads format %d", head.Format, format)
	}
	head.Promises.Lenient = !head.Promises.Strict
	l := loader{History: New(head.Promises.Promises)}
	l.began = head.Began
	for number := 2; ; number++ {
		line, err := readLine(lines)
		if errors.Is(err, io.EOF) {
			return l.History, nil
		}
		if err == nil {
			err = l.addLine(line)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
	}
}

// readLine returns the next line, which is valid until the next call, or [io.EOF] if there is none.
func readLine(lines *bufio.Reader) ([]byte, error) {
	var parts [][]byte
	for size := 0; ; {
		part, err := lines.ReadSlice('\n')
		size += len(part)
		switch {
		case size > MaxLine:
			return nil, fmt.Errorf("%w: the limit is %d MB in a line", ErrTooLarge, MaxLine>>20)
		case errors.Is(err, bufio.ErrBufferFull):
			parts = append(parts, bytes.Clone(part))
		case err != nil && (size == 0 || !errors.Is(err, io.EOF)):
			return nil, err
		case parts == nil:
			return part, nil
		default:
			return bytes.Join(append(parts, part), nil), nil
		}
	}
}

// loader adds saved events to a history, within the limits.
type loader struct {
	*History
	mentions int
}

func (l *loader) addLine(line []byte) error {
	if len(bytes.TrimSpace(line)) == 0 {
		return nil
	}
	if bytes.Count(line, []byte(",")) > maxValues {
		return fmt.Errorf("%w: the limit is %d values in a line", ErrTooLarge, maxValues)
	}
	var e Event
	if err := json.Unmarshal(line, &e); err != nil {
		return err
	}
	switch err := l.state.validate(e); {
	case err != nil:
		return err
	case e.Kind == Sent && e.N > MaxRecords-l.state.Len():
		return fmt.Errorf("%w: the limit is %d records", ErrTooLarge, MaxRecords)
	case e.N > maxMentions-l.mentions:
		return fmt.Errorf("%w: the limit is %d mentions of a record, in all events together", ErrTooLarge, maxMentions)
	}
	l.mentions += e.N
	l.add(e)
	return nil
}
