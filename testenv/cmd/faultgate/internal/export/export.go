// Package export writes a finding as a folder for an upstream issue. Its test has only the client's own calls, and
// needs nothing but a broker.
//
// Each file in tests has the fields of [Test] as YAML, followed by bug_test.go. That has TestBug, and may have a
// TestWorkaround. The function must is appended to it.
package export

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
	"golang.org/x/tools/txtar"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
)

//go:embed tests/*.txtar
var archives embed.FS

const must = `
func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal("not the bug; check the broker and its address: ", err)
	}
}
`

// Test is the standalone test of a finding.
type Test struct {
	// Finding is the bug's ID, and Broker the version on which the test was run.
	Finding, Broker string
	// Expected is a sentence. Observed is how the test's failure begins.
	Expected, Observed string
	// Rate says in a sentence how often the test failed.
	Rate string

	source string
}

// All returns the tests, sorted by ID.
func All() ([]Test, error) {
	names, err := fs.Glob(archives, "tests/*")
	if err != nil {
		return nil, err
	}
	tests := make([]Test, len(names))
	for i, name := range names {
		text, err := archives.ReadFile(name)
		archive := txtar.Parse(text)
		if err := errors.Join(err, yaml.Unmarshal(archive.Comment, &tests[i])); err != nil {
			return nil, fmt.Errorf("read %s: %w", name, err)
		}
		tests[i].source = string(archive.Files[0].Data) + must
	}
	slices.SortFunc(tests, func(a, b Test) int { return strings.Compare(a.Finding, b.Finding) })
	return tests, nil
}

// Write creates a directory with the test, its go.mod and the text of an issue. It replaces nothing.
func (t Test) Write(dir string, f *findings.Finding) error {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	gomod := fmt.Sprintf("module bug\n\ngo 1.24\n\nrequire %s %s\n", f.Product().Module, f.LastTested())
	for name, text := range map[string]string{"bug_test.go": t.source, "go.mod": gomod, "README.md": t.issue(f)} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			return errors.Join(err, os.RemoveAll(dir))
		}
	}
	return nil
}
