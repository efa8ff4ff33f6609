package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/outfile"
)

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
