// Package outfile writes a file completely or not at all.
package outfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/google/renameio/v2"
	"golang.org/x/sys/unix"
)

// Write replaces the text of the file. A reader sees either the old text or the new one, even after a full disk or a
// kill. Permissions and symbolic links stay. A device or a pipe is written directly. If stdout or stderr is redirected
// to the file, Write uses that stream.
func Write(path string, text []byte) error { return Stream(path, Text(string(text))) }

// Text returns a function that writes text, for [Stream] and [Buffered].
func Text(text string) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	}
}

// Buffered calls write with a buffer in front of w.
func Buffered(w io.Writer, write func(io.Writer) error) error {
	b := bufio.NewWriterSize(w, 64<<10)
	if err := write(b); err != nil {
		return err
	}
	return b.Flush()
}

// Stream is [Write] for a text that need not fit in memory. It may call write twice.
func Stream(path string, write func(io.Writer) error) error {
	return stream(path, write, nil)
}

// stream gives a new file the permissions and the owner of removed, unless that is nil.
func stream(path string, write func(io.Writer) error, removed fs.FileInfo) error {
	info, err := os.Stat(path)
	if err != nil {
		info = removed
	} else {
		if f := standard(info); f != nil {
			return Buffered(f, write)
		}
		if !info.Mode().IsRegular() {
			return through(path, write)
		}
	}
	if path, err = Target(path); err != nil {
		return err
	}
	err = replace(path, write, info)
	if mustWriteInPlace(err) {
		var b bytes.Buffer
		if err := write(&b); err != nil {
			return err
		}
		return inPlace(path, b.Bytes())
	}
	return err
}

// standard returns stdout or stderr if it writes to this file. If the file were replaced, their
// output would be lost.
func standard(info fs.FileInfo) *os.File {
	for _, f := range []*os.File{os.Stdout, os.Stderr} {
		if is, err := f.Stat(); err == nil && os.SameFile(is, info) {
			return f
		}
	}
	return nil
}

func through(path string, write func(io.Writer) error) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(Buffered(f, write), f.Close())
}

func replace(path string, write func(io.Writer) error, before fs.FileInfo) error {
	permissions := renameio.WithPermissions(0o644)
	if before != nil {
		permissions = renameio.WithStaticPermissions(before.Mode().Perm())
	}
	f, err := renameio.NewPendingFile(path, renameio.WithTempDir(filepath.Dir(path)), permissions)
	if err != nil {
		return err
	}
	defer f.Cleanup() //nolint:errcheck // the error that made it necessary is returned
	if before != nil {
		if was, is := before.Sys().(*syscall.Stat_t); is {
			// Only root can keep the owner; otherwise the file now belongs to the current user.
			_ = f.Chown(int(was.Uid), int(was.Gid))
		}
	}
	if err := Buffered(f, write); err != nil {
		return err
	}
	return f.CloseAtomicallyReplace()
}

// mustWriteInPlace reports whether the file cannot be replaced but may be writable: it is a mount
// point itself, or its directory allows no new files.
func mustWriteInPlace(err error) bool {
	reasons := []error{fs.ErrPermission, syscall.EROFS, syscall.EBUSY, syscall.ENAMETOOLONG}
	return slices.ContainsFunc(reasons, func(reason error) bool { return errors.Is(err, reason) })
}

// inPlace overwrites the file, and tries to restore the old text if that fails.
func inPlace(path string, text []byte) error {
	before, unread := os.ReadFile(path)
	err := os.WriteFile(path, text, 0o644)
	switch {
	case err == nil:
		return nil
	case errors.Is(unread, fs.ErrNotExist):
		_ = os.Remove(path)
	case unread == nil:
		_ = os.WriteFile(path, before, 0o644)
	}
	return err
}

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

// Check returns an error if the file cannot be written, and does not change it. It does not open a pipe, because the
// reader would see EOF when it is closed.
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
