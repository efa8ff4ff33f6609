package buildlist

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/godebug"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
)

// layout copies the module files that determine a module's versions to a directory in which the
// go command may write.
type layout struct {
	dir  string
	read workspace.Read
	// at maps each original directory to its copy.
	at map[string]string
	// missing has an error for each replacement directory without a go.mod. The go command may not need those
	// directories.
	missing []error
}

// copyModule copies a module, and the workspace that it is built in. It returns the directory of
// the copy, and the path of the copied go.work, if there is one.
func (l *layout) copyModule(m *Module) (dir, work string, err error) {
	home := filepath.Dir(m.file)
	if m.work == "" {
		err := l.copyMain(home, m.text)
		return l.at[home], "", err
	}
	text, err := l.read(m.work)
	if err != nil {
		return "", "", err
	}
	used := map[string][]byte{}
	text, err = workspace.Relocate(m.work, text, func(d workspace.Directory) (string, error) {
		if d.Verb != "use" {
			return d.Path, nil
		}
		gomod, err := l.read(filepath.Join(d.Path, "go.mod"))
		if errors.Is(err, fs.ErrNotExist) && m.commit != nil && !m.commit.holds(m.work) {
			return "", nil // this go.work is untracked, and the commit predates the module
		}
		if err != nil {
			return "", fmt.Errorf("%s uses %s: %w", m.work, d.Path, err)
		}
		used[d.Path] = gomod
		l.at[d.Path] = l.next()
		if workspace.Same(d.Path, home) {
			l.at[home] = l.at[d.Path]
		}
		return d.Path, nil
	})
	if err != nil {
		return "", "", err
	}
	// All copies have their names by now, so a module that replaces another one finds its copy.
	for dir, gomod := range used {
		if err := l.copyMain(dir, gomod); err != nil {
			return "", "", err
		}
	}
	tests := onlyTests(used, home)
	text, err = workspace.Relocate(m.work, text, func(d workspace.Directory) (string, error) {
		if d.Verb == "use" && tests[d.Path] {
			return "", nil
		}
		return l.relocated(d)
	})
	if err != nil {
		return "", "", err
	}
	work = filepath.Join(l.dir, "go.work")
	return l.at[home], work, errors.Join(write(work, godebug.WithoutRemoved(text)), l.copySum(m.work+".sum", work+".sum"))
}

// onlyTests returns the directories of a workspace whose modules are built on testenv and are required by no other
// module there. Such modules would raise every service's clients to the versions that testenv requires.
func onlyTests(used map[string][]byte, home string) map[string]bool {
	tests, required := map[string]string{}, map[string]bool{}
	for dir, gomod := range used {
		f, err := modfile.ParseLax(dir, gomod, nil)
		if err != nil || f.Module == nil {
			continue
		}
		for _, r := range f.Require {
			required[r.Mod.Path] = true
			if r.Mod.Path == pins.Harness && !workspace.Same(dir, home) {
				tests[dir] = f.Module.Mod.Path
			}
		}
	}
	only := map[string]bool{}
	for dir, module := range tests {
		only[dir] = !required[module]
	}
	return only
}

// copyMain copies a main module. Only for main modules does the go command read go.sum and
// replaced directories.
func (l *layout) copyMain(dir string, gomod []byte) error {
	if l.at[dir] == "" {
		l.at[dir] = l.next()
	}
	gomod, err := workspace.Relocate(filepath.Join(dir, "go.mod"), gomod, l.relocated)
	if err != nil {
		return err
	}
	return errors.Join(write(filepath.Join(l.at[dir], "go.mod"), godebug.WithoutRemoved(gomod)),
		l.copySum(filepath.Join(dir, "go.sum"), filepath.Join(l.at[dir], "go.sum")))
}

// relocated returns the copy of a directory, and creates it for a replaced directory.
func (l *layout) relocated(d workspace.Directory) (string, error) {
	if to := l.at[d.Path]; to != "" {
		return to, nil
	}
	l.at[d.Path] = l.next()
	gomod, err := l.read(filepath.Join(d.Path, "go.mod"))
	if errors.Is(err, fs.ErrNotExist) {
		l.missing = append(l.missing, fmt.Errorf("%s is replaced by %s, and there is no go.mod there", d.Module, d.Path))
		return l.at[d.Path], nil
	}
	if err != nil {
		return "", err
	}
	return l.at[d.Path], write(filepath.Join(l.at[d.Path], "go.mod"), gomod)
}

// original maps a copied directory back to its original. It returns any other path unchanged.
func (l *layout) original(path string) string {
	for dir, copied := range l.at {
		if copied == path {
			return dir
		}
	}
	return path
}

func (l *layout) next() string { return filepath.Join(l.dir, strconv.Itoa(len(l.at))) }

func (l *layout) copySum(from, to string) error {
	sum, err := l.read(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return write(to, sum)
}

func write(path string, text []byte) error {
	if err := cmp.Or(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, text, 0o600)); err != nil {
		return fmt.Errorf("copy a module file: %w", err)
	}
	return nil
}
