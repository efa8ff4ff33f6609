package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/htmlreport"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/junitxml"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/outfile"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/progress"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// toStdout is the file name that means stdout.
const toStdout = "-"

type output struct {
	json, verbose         bool
	markdown, html, junit string
}

func (o *output) addJSON(c *cobra.Command) {
	c.Flags().BoolVar(&o.json, "json", false, "print JSON instead of a table")
}

func (o *output) addVerbose(c *cobra.Command) {
	c.Flags().BoolVarP(&o.verbose, "verbose", "v", false, "print a line for each test, not only for phases and failures")
}

// newDisplay returns the display of progress. It becomes the command's stderr, so that no message overwrites its line.
func (o *output) newDisplay(c *cobra.Command) *progress.Display {
	stderr := c.ErrOrStderr()
	if d, exists := stderr.(*progress.Display); exists {
		return d
	}
	d := progress.New(stderr, func() int { return terminalWidth(stderr) })
	d.Verbose = o.verbose
	c.SetErr(d)
	return d
}

func (o *output) addFiles(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&o.markdown, "markdown", "", "write the verdict table to this file, as Markdown; - is stdout")
	f.StringVar(&o.html, "html", "", "write the verdicts with their evidence to this file, as one page of HTML; - is stdout")
	f.StringVar(&o.junit, "junit", "", "write the verdicts to this file, as JUnit XML; - is stdout")
}

// hasReportOnStdout reports whether --markdown, --html or --junit writes to stdout.
func (o *output) hasReportOnStdout() bool {
	return slices.Contains([]string{o.markdown, o.html, o.junit}, toStdout)
}

// check verifies before a run that the reports can be written.
func (o *output) check(read ...string) error {
	return checkReports(o.json, read, [][2]string{{"--markdown", o.markdown}, {"--html", o.html}, {"--junit", o.junit}})
}

// checkReports validates the report files, given as pairs of flag and path. It returns an error if one cannot be
// written, if it would overwrite another or an input, or if two formats would go to stdout, where no program could
// parse them.
func checkReports(printsJSON bool, read []string, reports [][2]string) (err error) {
	var printed []string
	if printsJSON {
		printed = []string{"--json"}
	}
	for _, r := range reports {
		if r[1] == toStdout {
			printed = append(printed, r[0])
		}
		err = errors.Join(err, writable(r[0], r[1], read...))
		read = append(slices.Clip(read), r[1])
	}
	if len(printed) > 1 {
		return errors.Join(fmt.Errorf("%s and %s both print to stdout; name a file for one of them", printed[0], printed[1]), err)
	}
	return err
}

// writable returns an error if a file cannot be written or is one of the others. It leaves no file behind.
func writable(flag, path string, others ...string) error {
	if path == "" || path == toStdout {
		return nil
	}
	base := filepath.Base(path)
	if filepath.Ext(base) == ".go" || slices.Contains([]string{"go.mod", "go.sum", "go.work", "go.work.sum"}, base) {
		return fmt.Errorf("%s: %s is a source file of a Go module; name another file", flag, path)
	}
	for _, other := range others {
		if same(path, other) || isReportIn(other, path) {
			return fmt.Errorf("%s: %s is also an input, or the output of another flag; name another file", flag, path)
		}
	}
	if err := outfile.Check(path); err != nil {
		return fmt.Errorf("%s: %w; name a file that can be written", flag, err)
	}
	return nil
}

// isReportIn reports whether a file is among the reports that are read from a directory.
func isReportIn(dir, path string) bool {
	info, err := os.Stat(dir)
	return err == nil && info.IsDir() && filepath.Ext(path) == ".json" && isBelow(dir, path)
}

// isBelow reports whether path exists, and is dir or inside dir.
func isBelow(dir, path string) bool {
	dir, errDir := realPath(dir)
	path, errPath := realPath(path)
	below, err := filepath.Rel(dir, path)
	return errors.Join(errDir, errPath, err) == nil && filepath.IsLocal(below)
}

// realPath returns an absolute path without symbolic links, which the path of the current directory may have too.
func realPath(path string) (string, error) {
	if !filepath.IsAbs(path) {
		here, err := os.Getwd()
		if err != nil {
			return "", err
		}
		path = here + string(filepath.Separator) + path // filepath.Join would apply ".." before the links.
	}
	return filepath.EvalSymlinks(path)
}

// same reports whether two paths name one file, which need not exist. It returns false for a device, which may be
// written to twice.
func same(a, b string) bool {
	x, errA := os.Stat(a)
	y, errB := os.Stat(b)
	if errA == nil && errB == nil {
		return x.Mode().IsRegular() && os.SameFile(x, y)
	}
	return b != "" && filepath.Clean(a) == filepath.Clean(b)
}

// shown has a result in each output format. A nil field means that the format is not available.
type shown struct {
	result   any // for JSON
	text     string
	markdown func() string
	page     *htmlreport.Page
	junit    func(io.Writer) error
}

func ofReport(r *results.Report) shown {
	s := withoutText(r)
	s.text = render.ReportText(r)
	return s
}

// withoutText is like ofReport, but omits the terminal's table, which is costly for a large report.
func withoutText(r *results.Report) shown {
	return shown{
		result: r, page: &htmlreport.Page{Report: r, Lead: strings.Join(render.Overview(r), "\n")},
		markdown: func() string { return render.ReportMarkdown(r) },
		junit:    func(w io.Writer) error { return junitxml.Write(w, r) },
	}
}

// print writes the result and returns exit code n as an error. If a write fails, a nonzero n is kept, and zero becomes
// [results.ExitEnvironment].
func (o *output) print(c *cobra.Command, s shown, n int) error {
	if err := o.write(c, s); err != nil {
		complain(c.ErrOrStderr(), err)
		return exit(cmp.Or(n, results.ExitEnvironment))
	}
	return code(n)
}

// complain prints an error. It escapes the text, which may quote a file or the go command.
func complain(stderr io.Writer, err error) {
	_, _ = fmt.Fprintln(stderr, escape.Terminal("faultgate: "+err.Error()))
}

// write prints the result as JSON or as text, then writes the files that were asked for, and the
// summary of a GitHub Actions job. It continues after a failed write.
func (o *output) write(c *cobra.Command, s shown) error {
	var errs []error
	if o.json {
		if err := printJSON(c.OutOrStdout(), s.result); err != nil {
			errs = append(errs, fmt.Errorf("print the result: %w", err))
		}
	} else if !o.hasReportOnStdout() {
		if _, err := io.WriteString(c.OutOrStdout(), escape.Terminal(render.Fit(s.text, textWidth(c.OutOrStdout())))); err != nil {
			errs = append(errs, fmt.Errorf("print the result: %w", err))
		}
	}
	if o.markdown != "" && s.markdown != nil {
		errs = append(errs, written(c, "Markdown", o.markdown, outfile.Text(s.markdown())))
	}
	if o.html != "" && s.page != nil {
		errs = append(errs, writePage(c, o.html, *s.page))
	}
	if o.junit != "" && s.junit != nil {
		errs = append(errs, written(c, "JUnit XML", o.junit, s.junit))
	}
	if s.markdown != nil {
		errs = append(errs, jobSummary(s.markdown))
	}
	return errors.Join(errs...)
}

func printJSON(w io.Writer, result any) error {
	if r, is := result.(*results.Report); is {
		return outfile.Buffered(w, r.WriteJSON)
	}
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return e.Encode(result)
}

// writePage writes a report as an HTML page, with links relative to the page's directory.
func writePage(c *cobra.Command, path string, p htmlreport.Page) error {
	p.Dir = filepath.Dir(path)
	p.Made = time.Now()
	return written(c, "page", path, func(w io.Writer) error { return htmlreport.Write(w, p) })
}

// written writes one report. It never leaves a partial file, even if the disk is full.
func written(c *cobra.Command, what, path string, write func(io.Writer) error) error {
	var err error
	if path == toStdout {
		err = outfile.Buffered(c.OutOrStdout(), write)
	} else {
		err = outfile.Stream(path, write)
	}
	if err != nil {
		return fmt.Errorf("write the %s: %w", what, err)
	}
	return nil
}

// jobSummary appends the table to the summary of a GitHub Actions job.
func jobSummary(markdown func() string) error {
	path := os.Getenv("GITHUB_STEP_SUMMARY")
	if path == "" {
		return nil
	}
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err == nil {
		err = errors.Join(outfile.Text(markdown())(f), f.Close())
	}
	if err != nil {
		return fmt.Errorf("write the job's summary: %w", err)
	}
	return nil
}

// tell prints a line with a prefix that distinguishes it from the output of the user's command.
func tell(c *cobra.Command, format string, args ...any) {
	_, _ = fmt.Fprintln(c.ErrOrStderr(), escape.Terminal("faultgate: "+fmt.Sprintf(format, args...)))
}

// terminalWidth returns the terminal's width in columns, or 0 if w is not a terminal.
func terminalWidth(w io.Writer) int {
	f, is := w.(*os.File)
	if !is {
		return 0
	}
	width, _, err := term.GetSize(int(f.Fd()))
	if err != nil {
		return 0
	}
	return width
}

// textWidth returns the width to which a report's sentences are wrapped. A pipe or a file, such as the log of a CI job,
// gets the usual width. Any other writer gets 0, which is no limit.
func textWidth(w io.Writer) int {
	if _, isFile := w.(*os.File); !isFile {
		return 0
	}
	return render.Limit(terminalWidth(w))
}
