package main

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
)

func newJudge() *cobra.Command {
	return &cobra.Command{
		Use:     "judge FILE|DIR",
		Short:   "check saved histories again, without a broker",
		Example: `  faultgate judge evidence/`,
		Long: "judge applies the checks of records to a history.jsonl from a test's evidence, or to all of them below a\n" +
			"directory, and prints the events of the first record that violates each check. Checks of time, goroutines and\n" +
			"connections keep their recorded result. It exits with 1 if a check fails, known or not, and with 3 if a\n" +
			"test had no verdict.",
		Args: arguments(1, 1, "a history.jsonl, or a directory of evidence"),
		RunE: func(c *cobra.Command, args []string) error {
			defer endAtSignal(c)()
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
		err = fmt.Errorf("%s has no %s: run a conformance suite with -artifacts", path, history.FileName)
	}
	return files, err
}

// judgeFile prints the verdict of a history, and then each check that does not pass or whose result has changed.
func judgeFile(w io.Writer, file string) (evidence.Verdict, error) {
	f, err := os.Open(file)
	if err != nil {
		return "", err
	}
	defer f.Close()
	h, err := history.Load(f)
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
	for _, j := range judgments {
		if j.Again != nil {
			rules++
		}
		if j.Changed() {
			fmt.Fprintf(&details, "  changed: %s was recorded as %v\n", j.Recorded.Name, j.Recorded.Kind)
		}
		if result := j.Current(h.Promises()); result.Kind != history.CheckPassed {
			describeViolation(&details, h, result, j.Again)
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

func describeViolation(w *strings.Builder, h *history.History, result history.Event, again *check.Result) {
	label := map[history.Kind]string{history.CheckFailed: "failed", history.CheckWarned: "warning"}[result.Kind]
	fmt.Fprintf(w, "  %s: %s: %s\n", label, evidence.OneLine(result.Name), evidence.OneLine(result.Text))
	if again == nil || len(again.Violations) == 0 || again.Violations[0].ID == 0 {
		return
	}
	id := again.Violations[0].ID
	fmt.Fprintf(w, "    record %v:\n", id)
	for _, s := range h.Trace(id, again.Read) {
		fmt.Fprintln(w, strings.TrimRight(fmt.Sprintf("    %9.3fs  %-12s  %s", float64(s.MS)/1000, s.Kind, evidence.OneLine(s.Text)), " "))
	}
}
