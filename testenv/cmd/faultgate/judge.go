package main

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"runtime/metrics"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/textfile"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// The limits of judge, besides those of [history.Load] and [check.Rejudge].
const (
	maxHistoryBytes = 2 << 30
	// maxHistoryHeap limits the memory of a loaded history. Judging it takes as much again.
	maxHistoryHeap = 768 << 20
)

func newJudge() *cobra.Command {
	return &cobra.Command{
		Use:     "judge FILE|DIR",
		Short:   "check saved histories again, without a broker",
		Example: `  faultgate judge evidence/`,
		Long: "judge applies the checks of records, retries, busy loops and leaks to a history.jsonl from a test's evidence, or\n" +
			"to all of them below a directory, and prints the events of the first record that violates each check. Checks\n" +
			"of time keep their recorded result. It exits with 1 if a check fails, known or not, and with 3 if a\n" +
			"test had no verdict.\n" +
			fmt.Sprintf("A history may have %d records, %d MB in a line and %d MB in all, and may take %d MB of memory to load.\n"+
				"Its checks times their records may be at most %d.",
				history.MaxRecords, history.MaxLine>>20, maxHistoryBytes>>20, maxHistoryHeap>>20, check.MaxWork),
		Args: arguments(1, 1, "a history.jsonl, or a directory of evidence"),
		RunE: func(c *cobra.Command, args []string) error {
			defer endAtSignal(c)()
			defer debug.SetGCPercent(debug.SetGCPercent(tightGCPercent))
			files, err := historiesIn(args[0])
			if err != nil {
				return err
			}
			seen := map[evidence.Verdict]bool{}
			for _, file := range files {
				verdict, err := judgeFile(c.OutOrStdout(), file)
				if err != nil {
					return fmt.Errorf("judge %s: %w", file, err)
				}
				seen[verdict] = true
			}
			switch {
			case seen[evidence.NotRecovered]:
				return exit(results.ExitFailed)
			case seen[evidence.Environment]:
				return exit(results.ExitEnvironment)
			}
			return nil
		},
	}
}

func historiesIn(path string) (files []string, err error) {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return []string{path}, err
	}
	err = fs.WalkDir(os.DirFS(path), ".", func(name string, entry fs.DirEntry, err error) error {
		if matches, _ := filepath.Match("history*.jsonl", filepath.Base(name)); err == nil && matches && entry.Type().IsRegular() {
			files = append(files, filepath.Join(path, name))
		}
		return err
	})
	if err == nil && len(files) == 0 {
		err = fmt.Errorf("%s has no %s: run a test with -artifacts", path, history.FileName)
	}
	return files, err
}

func loadHistory(file string) (*history.History, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil && info.Size() > maxHistoryBytes {
		return nil, fmt.Errorf("%w: the limit is %d MB", history.ErrTooLarge, maxHistoryBytes>>20)
	}
	return history.Load(heapLimited{textfile.Decoded(f), maxHistoryHeap})
}

// heapLimited is a reader that fails once the process has more live memory than its limit. The size of a file says little
// about that memory, because an event takes between six bytes and several hundred.
type heapLimited struct {
	io.Reader
	limit uint64
}

func (r heapLimited) Read(p []byte) (int, error) {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	if live[0].Value.Uint64() > r.limit {
		return 0, fmt.Errorf("%w: the limit is %d MB of memory", history.ErrTooLarge, r.limit>>20)
	}
	return r.Reader.Read(p)
}

// judgeFile prints the verdict of a history, and then each check that does not pass or whose result has changed.
func judgeFile(w io.Writer, file string) (evidence.Verdict, error) {
	h, err := loadHistory(file)
	if err != nil {
		return "", err
	}
	judgments, err := check.Rejudge(h)
	if err != nil {
		return "", err
	}
	verdict, reason, err := check.Verdict(h, judgments)
	if err != nil {
		return "", err
	}
	var details strings.Builder
	rules := 0
	traced := map[string]bool{} // Each trace reads the whole history.
	for _, j := range judgments {
		if j.Again != nil {
			rules++
		}
		if j.Changed() {
			fmt.Fprintf(&details, "  changed: %s was recorded as %v\n", j.Recorded.Name, j.Recorded.Kind)
		}
		if result := j.Current(); result.Kind != history.CheckPassed {
			describeFailure(&details, result)
			if !traced[result.Name] {
				traced[result.Name] = traceViolation(&details, h, j.Again)
			}
		}
	}
	if reason != "" {
		fmt.Fprintf(&details, "  reason: %s\n", evidence.OneLine(reason))
	}
	summary := fmt.Sprintf("%s: %s; %d of %d checks judged again from %d events\n",
		file, verdict, rules, len(judgments), h.Now())
	_, err = io.WriteString(w, escape.Terminal(summary+details.String()))
	return verdict, err
}

func describeFailure(w *strings.Builder, result history.Event) {
	label := map[history.Kind]string{history.CheckFailed: "failed", history.CheckWarned: "warning"}[result.Kind]
	fmt.Fprintf(w, "  %s: %s: %s\n", label, evidence.OneLine(result.Name), evidence.OneLine(result.Text))
}

// traceViolation prints the events of the first record that violates a rule, and reports whether there is one.
func traceViolation(w *strings.Builder, h *history.History, again *check.Result) bool {
	if again == nil || len(again.Violations) == 0 || again.Violations[0].ID == 0 {
		return false
	}
	id := again.Violations[0].ID
	name := id.String()
	if promises := h.Promises(); promises.Base != 0 {
		name += " (" + promises.Value(id) + ")"
	}
	fmt.Fprintf(w, "    record %s:\n", name)
	for _, s := range h.Trace(id, again.Read) {
		fmt.Fprintln(w, strings.TrimRight(fmt.Sprintf("    %9.3fs  %-12s  %s", float64(s.MS)/1000, s.Kind, evidence.OneLine(s.Text)), " "))
	}
	return true
}
