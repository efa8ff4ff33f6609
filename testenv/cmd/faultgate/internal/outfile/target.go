package outfile

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Target resolves the symbolic links of a path. The file need not exist.
func Target(path string) (string, error) {
	for range 40 { // as many as Linux follows
		info, err := os.Lstat(path)
		// Other problems of the file are reported when it is opened.
		if isLink := err == nil && info.Mode()&os.ModeSymlink != 0; !isLink {
			return path, nil
		}
		next, err := os.Readlink(path)
		if err != nil {
			return "", err
		}
		if !filepath.IsAbs(next) {
			dir, _ := filepath.Split(path)
			next = dir + next // not cleaned: ".." after a linked directory has another meaning
		}
		path = next
	}
	return "", fmt.Errorf("open %s: its symbolic links form a loop", path)
}

// Check returns an error if the file cannot be written, and does not change it. It does not open
// a pipe, because the reader would take the end of that for the end of the data.
func Check(path string) error {
	info, err := os.Stat(path)
	if err == nil && !info.Mode().IsRegular() && !info.IsDir() {
		if err := unix.Access(path, unix.W_OK); err != nil {
			return &os.PathError{Op: "open", Path: path, Err: err}
		}
		return nil
	}
	if path, err = Target(path); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	_ = f.Close()
	if info == nil { // Check has created it
		_ = os.Remove(path)
	}
	return nil
}
