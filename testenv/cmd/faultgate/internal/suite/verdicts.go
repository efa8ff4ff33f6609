package suite

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/outfile"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
)

// Verdicts are the reports of earlier runs, each in a file named after everything that it depends on:
// versions, cases, the suite's commit, flags and settings.
type Verdicts struct {
	// Dir is created if it does not exist.
	Dir string
}

// errUnnamed is returned for a suite whose source has no name, so that nobody could say later whether
// it is still the same.
var errUnnamed = errors.New("its source has changes that are not committed")

// Run returns the stored report of a run, or runs the suite and stores the report.
func (v Verdicts) Run(ctx context.Context, s *Suite, set Set) *results.Report {
	report, at, err := v.find(s, set)
	if report != nil && err == nil {
		_, _ = fmt.Fprintf(s.Stderr, "faultgate: the verdicts of %s are from the run at %s (--reuse)\n", set, at.Format(time.DateTime))
		return report
	}
	if report = s.Run(ctx, set); err == nil {
		err = v.keep(s, set, report)
	}
	if err != nil {
		_, _ = fmt.Fprintf(s.Stderr, "faultgate: the verdicts of %s are not kept for --reuse: %v\n", set, err)
	}
	return report
}

// find returns the report of an earlier run with this set and when it was made, or nil if there is none.
func (v Verdicts) find(s *Suite, set Set) (*results.Report, time.Time, error) {
	path, err := v.file(s, set)
	if err != nil {
		return nil, time.Time{}, err
	}
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, time.Time{}, nil
	}
	if err != nil {
		return nil, time.Time{}, err
	}
	report, err := results.Read(path)
	return report, info.ModTime(), err
}

// keep stores a report for later runs, unless a case has no verdict in it.
func (v Verdicts) keep(s *Suite, set Set, report *results.Report) error {
	if code := report.ExitCode(); report.Interrupted || len(report.Environment) > 0 || code != results.ExitOK && code != results.ExitFailed {
		return nil
	}
	for _, c := range report.Cells {
		if c.Outcome() == results.Untold {
			return nil
		}
	}
	path, err := v.file(s, set)
	if err != nil {
		return err
	}
	text, err := json.Marshal(report)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(v.Dir, 0o755); err != nil {
		return err
	}
	return outfile.Write(path, text)
}

func (v Verdicts) file(s *Suite, set Set) (string, error) {
	if set.Dir != "" || slices.ContainsFunc(s.withPinned(set.modules()), Client.isDirectory) {
		return "", errors.New("it is built from a directory, which has no version")
	}
	revision := s.Revision()
	if strings.Contains(revision, "+changes") || revision == "unknown" || revision == "(devel)" {
		return "", errUnnamed
	}
	var inForce []string
	for _, variable := range slices.Concat(os.Environ(), s.Env) {
		where := strings.HasPrefix(variable, "BROKERFAULT_CACHE=") // each machine may have its own
		if strings.HasPrefix(variable, "BROKERFAULT_") && !where || strings.HasPrefix(variable, "GOFLAGS=") {
			inForce = append(inForce, variable)
		}
	}
	slices.Sort(inForce)
	in, err := settings.Parse(slices.Concat(inForce, set.Settings()))
	if err != nil {
		return "", err
	}
	for _, b := range in.Brokers() {
		if settings.IsImage(b.Version) && !strings.Contains(b.Version, "@") {
			return "", fmt.Errorf("the tag of %s may be moved to another image: name the image by its digest", b.Version)
		}
	}
	all, err := json.Marshal(map[string]any{
		"revision": revision, "set": set, "pinned": s.Pinned, "cases": s.only, "packages": s.Packages, "flags": s.Flags, "settings": inForce,
		"machine": runtime.GOOS + "/" + runtime.GOARCH, "go": runtime.Version(),
	})
	return filepath.Join(v.Dir, fmt.Sprintf("%x.json", sha256.Sum256(all))), err
}
