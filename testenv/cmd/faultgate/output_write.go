package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/htmlreport"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/junitxml"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/outfile"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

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
