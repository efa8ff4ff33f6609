package outfile

import (
	"io"
	"io/fs"
	"os"
)

// Removed remembers files that were removed, so that their successors get the same permissions and owner. The zero
// value is ready to use.
type Removed struct{ files map[string]removedFile }

type removedFile struct {
	target string
	info   fs.FileInfo
}

// Replaces reports whether [Stream] would replace an existing file. It does not replace a device, a pipe, or the file of
// stdout or stderr.
func Replaces(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular() && standard(info) == nil
}

// Remove removes the file that [Stream] would replace, if there is one. A symbolic link to it stays.
// A file that cannot be removed, such as a mount point, is emptied.
func (r *Removed) Remove(path string) error {
	if !Replaces(path) {
		return nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	target, err := Target(path)
	if err != nil {
		return err
	}
	if r.files == nil {
		r.files = map[string]removedFile{}
	}
	r.files[path] = removedFile{target, info}
	err = os.Remove(target)
	if mustWriteInPlace(err) {
		return os.Truncate(target, 0)
	}
	return err
}

// Stream is [Stream] for a file that may have been removed.
func (r *Removed) Stream(path string, write func(io.Writer) error) error {
	if file, wasRemoved := r.files[path]; wasRemoved {
		return stream(file.target, write, file.info)
	}
	return Stream(path, write)
}
