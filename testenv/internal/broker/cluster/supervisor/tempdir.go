package supervisor

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/system/directory"
)

// tempLink is the name prefix of the symbolic links from a session directory to its temporary directories.
const tempLink = "temp-"

// TempAtStart returns the directory for temporary files that this program had at its start. Use it for files that later
// tests need, because a test may set TMPDIR to a directory that ends with the test.
func TempAtStart() string { return filepath.Dir(rootAtStart) }

// TempDir creates a directory in parent that is removed with the session of this process, even after a kill -9. remove
// deletes it earlier. An empty parent means the directory for temporary files. The path is absolute and has no symbolic
// link, so that it can be compared with the paths that git and the go command print.
func TempDir(parent, pattern string) (dir string, remove func(), err error) {
	s, err := Current()
	if err != nil {
		return "", nil, err
	}
	if dir, err = os.MkdirTemp(parent, pattern); err == nil {
		dir, err = filepath.Abs(dir)
	}
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return "", nil, fmt.Errorf("make a temporary directory: %w", err)
	}
	link := filepath.Join(s.Dir, tempLink+filepath.Base(dir))
	if err := os.Symlink(dir, link); err != nil {
		_ = os.Remove(dir)
		return "", nil, fmt.Errorf("note a temporary directory: %w", err)
	}
	return dir, func() {
		removeBusyDir(dir)
		_ = os.Remove(link)
	}, nil
}

func removeTempDirs(session string) {
	links, _ := directory.Glob(session, tempLink+"*")
	for _, link := range links {
		if dir, err := os.Readlink(link); err == nil {
			removeBusyDir(dir)
		}
	}
}

// beingRemoved is appended to a directory's name before it is removed.
const beingRemoved = ".removed"

// removeBusyDir removes a directory that a program may still write into, such as the compiler of a go test that was
// killed. Renaming it first prevents new files.
func removeBusyDir(dir string) {
	for range 20 {
		_ = os.Rename(dir, dir+beingRemoved)
		err := errors.Join(os.RemoveAll(dir+beingRemoved), os.RemoveAll(dir))
		if !errors.Is(err, syscall.ENOTEMPTY) {
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
}
