package results

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/document"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Read reads the output of faultgate run -json from a file, from stdin ("-"), or from the files below a directory. It
// also finds artifacts that have moved below the file's directory, as after a download.
func Read(path string) (*Report, error) {
	var q quota
	if !isDir(path) {
		some, err := readFile(path, &q)
		if err != nil {
			return nil, err
		}
		if len(some) == 1 {
			return some[0].Report, nil // Unlike join, this keeps the order of the cells.
		}
		return join(some)
	}
	var all []source
	err := filepath.WalkDir(path, func(file string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && d.Name() == "_artifacts":
			return filepath.SkipDir
		case d.Type().IsRegular() && filepath.Ext(file) == ".json":
			some, err := readFile(file, &q)
			if errors.Is(err, errNoReport) { // the directory may contain other programs' JSON
				return nil
			}
			all = append(all, some...)
			return err
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("look for reports: %w", err)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%s has no report: want .json files with the output of faultgate run -json", path)
	}
	return join(all)
}

var errNoReport = errors.New("pass the output of faultgate run -json")

// readFile reads the reports in a file. There are several if runs appended their output.
func readFile(path string, q *quota) ([]source, error) {
	text, err := document.Read(path)
	if errors.As(err, new(*fs.PathError)) {
		return nil, fmt.Errorf("read a report: %w", err)
	}
	var reports []source
	switch {
	case errors.Is(err, document.ErrEmpty):
		err = fmt.Errorf("%w, perhaps because the run was stopped early; run it again", err)
	case err == nil:
		reports, err = reportsOf(text, q)
	}
	if errors.Is(err, document.ErrTooLarge) {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s is not a report of faultgate run -json: %w", path, err)
	}
	here, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return nil, fmt.Errorf("read a report: %w", err)
	}
	for i, r := range reports {
		reports[i].file = path
		if len(reports) > 1 {
			reports[i].file = fmt.Sprintf("%s:%d", path, r.line)
		}
		for j := range r.Cells {
			r.Cells[j].Artifacts = moved(r.Cells[j].Artifacts, here)
		}
	}
	return reports, nil
}

// reportsOf returns the reports in a text, which must have nothing else. The error wraps errNoReport only if the text
// cannot hold a report, so that a directory's damaged report is not taken for the file of another program.
func reportsOf(text []byte, q *quota) ([]source, error) {
	var reports []source
	otherLine := 0
	for d, err := range document.All(text) {
		switch {
		case errors.Is(err, document.ErrCut):
			return nil, fmt.Errorf("%w, perhaps because the run was stopped or the disk was full; copy the file again, "+
				"or repeat the run", err)
		case err != nil && bytes.Contains(text, []byte(`"cells"`)):
			return nil, fmt.Errorf("%w; save the unchanged standard output of run, without its standard error", err)
		case err != nil:
			return nil, fmt.Errorf("%w; run prints a table without -json; %w", err, errNoReport)
		}
		r, err := parse(d.JSON, q)
		switch {
		case errors.Is(err, errNoReport):
			otherLine = cmp.Or(otherLine, d.Line)
		case err != nil:
			return nil, err
		default:
			reports = append(reports, source{line: d.Line, Report: r})
		}
	}
	switch {
	case len(reports) == 0:
		return nil, fmt.Errorf("its JSON has no cells; %w", errNoReport)
	case otherLine > 0:
		return nil, fmt.Errorf("it also has other JSON, in line %d; put them into separate files", otherLine)
	}
	return reports, nil
}

// parse decodes a report. It rejects unknown verdicts, so that they cannot count as passes.
func parse(text []byte, q *quota) (*Report, error) {
	cells, err := q.take(text)
	if err != nil {
		return nil, err
	}
	r := NewReport()
	r.Cells = make([]Cell, 0, cells)
	if err := json.Unmarshal(text, r); err != nil {
		return nil, err
	}
	for i, c := range r.Cells {
		switch c.Verdict {
		case evidence.Recovered, evidence.NotRecovered, evidence.Environment, evidence.NotRun:
		default:
			return nil, fmt.Errorf("cell %d, %q, has the verdict %q, which this version does not know", i+1, c.Case, c.Verdict)
		}
		r.Cells[i].migrate()
	}
	return r, nil
}

// moved returns dir if it exists, and otherwise the longest suffix of its path that exists below here. If there is
// none, it returns dir.
func moved(dir, here string) string {
	if dir == "" || isDir(dir) {
		return dir
	}
	parts := strings.Split(filepath.ToSlash(filepath.Clean(dir)), "/")
	for i := range parts {
		if tail := filepath.Join(parts[i:]...); tail != "" && filepath.IsLocal(tail) {
			if at := filepath.Join(here, tail); isDir(at) {
				return at
			}
		}
	}
	return dir
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// These limits apply to the total of a command's files. A real report reaches the size limit of a file at about
// maxResults.
const (
	maxResults = 250_000
	maxBytes   = 512 << 20
)

// Limits describes the largest input of [Read] and [Merge], for the help of a command.
var Limits = fmt.Sprintf("A file may have %d MB and %d JSON objects, and all files together %d MB and %d results.",
	document.MaxBytes>>20, document.MaxObjects, maxBytes>>20, maxResults)

type quota struct{ results, bytes int }

// take counts the results of a report without allocating them, rejects too many, and returns the number of cells.
// It returns errNoReport for JSON that has no list of cells.
func (q *quota) take(report []byte) (int, error) {
	var lists struct{ Cells, Failures, Environment []struct{} }
	_ = json.Unmarshal(report, &lists) // parse reports the error, with the real types.
	if lists.Cells == nil {
		return 0, errNoReport
	}
	q.bytes += len(report)
	if q.bytes > maxBytes {
		return 0, fmt.Errorf("%w: the reports exceed the limit of %d MB in all", document.ErrTooLarge, maxBytes>>20)
	}
	q.results += len(lists.Cells) + len(lists.Failures) + len(lists.Environment)
	if q.results > maxResults {
		return 0, fmt.Errorf("%w: %d results exceed the limit of %d", document.ErrTooLarge, q.results, maxResults)
	}
	return len(lists.Cells), nil
}
