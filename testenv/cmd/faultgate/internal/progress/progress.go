// Package progress shows how far a run is. A terminal gets a status block that is redrawn below the
// finished cases; a pipe gets plain lines.
package progress

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/jedib0t/go-pretty/v6/text"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/sweep"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

const (
	// plainInterval is the time between two status blocks in a pipe.
	plainInterval = 15 * time.Second
	// maxWaits is how many waiting cases the status block lists.
	maxWaits = 5
)

// Display writes the progress of runs. It is safe for concurrent use.
type Display struct {
	out     io.Writer
	width   func() int
	started time.Time

	mu            sync.Mutex
	active        int // runs that have not ended
	timer         *time.Timer
	cases, trials counter
	failed        int
	waits         []wait
	drawn         int  // lines of the status block on the screen
	midLine       bool // the last write did not end its line
}

type counter struct{ done, total int }

func (c counter) String() string {
	if c.total == 0 || c.done > c.total {
		return strconv.Itoa(c.done)
	}
	return fmt.Sprintf("%d of %d", c.done, c.total)
}

type wait struct{ test, text string }

// New returns a display. The function width returns the terminal's current width, or 0 for a pipe.
func New(out io.Writer, width func() int) *Display {
	if os.Getenv("TERM") == "dumb" {
		width = func() int { return 0 }
	}
	return &Display{out: out, width: width, started: time.Now()}
}

// Begin announces a run of n cases, or of an unknown number if n is 0. The status block is shown
// until every run has ended.
func (d *Display) Begin(n int) (end func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.cases.total += n
	if d.active++; d.active == 1 {
		d.schedule()
	}
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.active--; d.active == 0 {
			d.timer.Stop()
			d.cases.total, d.trials.total, d.waits = d.cases.done, d.trials.done, nil
			_ = d.print("")
		}
	}
}

func (d *Display) schedule() {
	interval := time.Second
	if d.width() == 0 {
		interval = plainInterval
	}
	var timer *time.Timer
	timer = time.AfterFunc(interval, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.active == 0 || d.timer != timer {
			return
		}
		plain := ""
		if d.width() == 0 && !d.midLine {
			plain = strings.Join(d.status(), "\n") + "\n"
		}
		_ = d.print(plain)
		d.schedule()
	})
	d.timer = timer
}

// Report records an event. Every finished test gets a line, except for trials that did not fail.
func (d *Display) Report(p results.Progress) {
	d.mu.Lock()
	defer d.mu.Unlock()
	test := p.Package + " " + p.Test
	d.waits = slices.DeleteFunc(d.waits, func(w wait) bool { return w.test == test })
	switch {
	case p.Trials > 0:
		d.trials.total += p.Trials
		return
	case p.WaitsFor != "":
		d.waits = append(d.waits, wait{test, evidence.OneLine(render.ProgressLine(p))})
		return
	case p.Cell != nil:
		if p.Cell.Outcome() == results.Failed {
			d.failed++
		}
		if _, _, isTrial := sweep.SplitCase(p.Cell.Case); !isTrial {
			d.cases.done++
		} else if d.trials.done++; !p.Cell.TestFailed() {
			return
		}
	}
	_ = d.print(render.Wrap(render.ProgressLine(p), d.width(), "             ") + "\n")
}

// Write prints other messages above the status block.
func (d *Display) Write(p []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.print(string(p)); err != nil {
		return 0, err
	}
	return len(p), nil
}

// print replaces the status block with a message and a new block.
func (d *Display) print(message string) error {
	var b strings.Builder
	if d.drawn > 0 {
		fmt.Fprintf(&b, "\r\x1b[%dA\x1b[J", d.drawn)
		d.drawn = 0
	}
	if message != "" {
		b.WriteString(message)
		d.midLine = !strings.HasSuffix(message, "\n")
	}
	if width := d.width(); width > 1 && d.active > 0 && !d.midLine {
		for _, line := range d.status() {
			b.WriteString(fit(line, width-1) + "\n")
			d.drawn++
		}
	}
	_, err := io.WriteString(d.out, b.String())
	return err
}

// fit shortens a line to a number of columns. A line that wraps could not be erased.
func fit(line string, width int) string {
	if text.StringWidth(line) <= width {
		return line
	}
	used := 0
	for i, r := range line {
		if used += text.RuneWidth(r); used >= width {
			return line[:i] + "…"
		}
	}
	return line
}

// status returns the counts and the longest waits.
func (d *Display) status() []string {
	head := fmt.Sprintf("[%v] %v cases", time.Since(d.started).Round(time.Second), d.cases)
	if d.trials != (counter{}) {
		head += fmt.Sprintf(" and %v trials", d.trials)
	}
	head += " done"
	if d.failed > 0 {
		head += fmt.Sprintf(", %d failed", d.failed)
	}
	lines := []string{head}
	for _, w := range d.waits[:min(len(d.waits), maxWaits)] {
		lines = append(lines, "  "+w.text)
	}
	if more := len(d.waits) - maxWaits; more > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more", more))
	}
	return lines
}
