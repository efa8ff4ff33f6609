package testsmodule

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

// moduleFiles is the state of a module's go.mod and go.sum at one time. The zero value stands for no module.
type moduleFiles struct {
	dir   string
	gomod []byte
	// sum is nil if there is no go.sum.
	sum        []byte
	directives []string
}

func readModuleFiles(dir string) (moduleFiles, error) {
	m, err := pins.Load(dir)
	if err != nil {
		return moduleFiles{}, err
	}
	gomod, errMod := os.ReadFile(filepath.Join(dir, "go.mod"))
	sum, errSum := os.ReadFile(filepath.Join(dir, "go.sum"))
	if errors.Is(errSum, fs.ErrNotExist) {
		errSum = nil
	}
	return moduleFiles{dir, gomod, sum, m.Directives()}, errors.Join(errMod, errSum)
}

func (f moduleFiles) restore() error {
	err := os.WriteFile(filepath.Join(f.dir, "go.mod"), f.gomod, 0o644)
	if f.sum == nil {
		return errors.Join(err, os.RemoveAll(filepath.Join(f.dir, "go.sum")))
	}
	return errors.Join(err, os.WriteFile(filepath.Join(f.dir, "go.sum"), f.sum, 0o644))
}

// describeSince returns a paragraph with the directives that were removed and added since an earlier state.
func (f moduleFiles) describeSince(earlier moduleFiles) string {
	var changes strings.Builder
	for _, line := range earlier.directives {
		if !slices.Contains(f.directives, line) {
			changes.WriteString("  - " + line + "\n")
		}
	}
	for _, line := range f.directives {
		if !slices.Contains(earlier.directives, line) {
			changes.WriteString("  + " + line + "\n")
		}
	}
	gomod := filepath.Join(f.dir, "go.mod")
	switch {
	case changes.Len() > 0:
		return gomod + " follows its service:\n\n" + changes.String()
	case !bytes.Equal(f.gomod, earlier.gomod) || !bytes.Equal(f.sum, earlier.sum):
		return gomod + " has the same pins; its requirements or checksums were updated.\n"
	}
	return gomod + " is up to date.\n"
}
