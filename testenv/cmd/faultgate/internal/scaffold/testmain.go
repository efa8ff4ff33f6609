package scaffold

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// usersMainTest is a format string for the package and the module path of brokerfault.
const usersMainTest = `package %s

import (
	"testing"

	"%s/testenv"
)

func TestMain(m *testing.M) {
	testenv.RunTogether() // Cases mostly wait, so more of them run concurrently than go test's default of one for each CPU.
	m.Run()
}
`

var limitCall = regexp.MustCompile(`\.(RunTogether|SetParallel|SetBrokers)\(`)

// AddTestMain gives the test's package a TestMain that lets its cases run together, and reports whether the package then
// sets a limit. It leaves a package with other test files as it is, because the limit would apply to their tests too.
func (w WrittenTest) AddTestMain() (hasLimit bool, err error) {
	dir := filepath.Dir(w.File)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return false, fmt.Errorf("read the package: %w", err)
	}
	tests := seq.Filter(entries, func(e os.DirEntry) bool { return strings.HasSuffix(e.Name(), "_test.go") })
	if len(tests) > 1 {
		return slices.ContainsFunc(tests, func(e os.DirEntry) bool {
			text, _ := os.ReadFile(filepath.Join(dir, e.Name())) // The compiler reports a file that cannot be read.
			return limitCall.Match(text)
		}), nil
	}
	name, err := packageName(dir)
	if err != nil {
		return false, err
	}
	return true, create(filepath.Join(dir, "main_test.go"), fmt.Appendf(nil, usersMainTest, name, pins.Harness))
}
