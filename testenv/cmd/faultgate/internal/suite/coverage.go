package suite

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/gomod/gocmd"
)

// Coverage collects the coverage profiles of some packages.
type Coverage struct {
	Packages []string
	// Dir gets one profile for each go test.
	Dir  string
	runs atomic.Int64
}

// Profiles returns the files that have been written.
func (c *Coverage) Profiles() (all []string) {
	for run := range c.runs.Load() {
		if _, err := os.Stat(c.profile(run + 1)); err == nil {
			all = append(all, c.profile(run+1))
		}
	}
	return all
}

func (c *Coverage) profile(run int64) string { return filepath.Join(c.Dir, strconv.FormatInt(run, 10)) }

// MeasuresCoverage reports whether the user's flags of go test ask for coverage.
func MeasuresCoverage(flags []string) bool {
	return slices.ContainsFunc(slices.Concat(strings.Fields(gocmd.Flags()), flags), func(flag string) bool {
		return strings.HasPrefix(flag, "-cover") || strings.HasPrefix(flag, "--cover")
	})
}

// flags returns the coverage flags for the next go test. They always name all packages, so that no test binary is
// linked again.
func (c *Coverage) flags() []string {
	if c == nil {
		return nil
	}
	return []string{"-coverpkg=" + strings.Join(c.Packages, ","), "-coverprofile=" + c.profile(c.runs.Add(1))}
}

var unlinkedWarning = regexp.MustCompile(`(?m)^warning: no packages being tested depend on matches for pattern .*\n`)

// withoutUnlinked drops the go command's warnings about covered packages that the tests are not built from.
type withoutUnlinked struct{ io.Writer }

func (w withoutUnlinked) Write(p []byte) (int, error) {
	_, err := w.Writer.Write(unlinkedWarning.ReplaceAll(p, nil))
	return len(p), err
}
