package directory

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/brokerfault/brokerfault/testenv/internal/system/platform"
)

// Own is the path by which a process on Linux reaches its working directory, whatever the
// directory's name is.
const Own = "/proc/self/cwd"

// misread has the characters that brokers misread in the path of their own directory: Kafka
// splits its settings at a comma, and Pulsar puts the path into a URL and a properties file.
const misread = ",\"%\\${}[]<>|^`* "

// Misread reports whether a broker would misread the path of its own directory, so that it needs
// the path Own instead.
func Misread(path string) bool { return strings.ContainsAny(path, misread) }

// Glob returns the paths of the files below a directory that match a pattern. Unlike with filepath.Glob, a '*' in
// the directory's own name is not part of the pattern.
func Glob(dir, pattern string) ([]string, error) {
	paths, err := fs.Glob(os.DirFS(dir), pattern)
	for i, name := range paths {
		paths[i] = filepath.Join(dir, name)
	}
	return paths, err
}

// CheckName returns an error if programs of a run would misread the directory's name.
func (d Directory) CheckName() error {
	bad := func(r rune) bool {
		return r == utf8.RuneError || unicode.IsControl(r) || strings.ContainsRune(misread, r) && !hasOwn()
	}
	if i := strings.IndexFunc(d.Path, bad); i >= 0 {
		return d.misnamed(d.Path[i:i+1], "programs misread")
	}
	return nil
}

// CheckClassPath returns an error if the name contains the separator of Java's class path, which
// cannot be quoted.
func (d Directory) CheckClassPath() error {
	if strings.ContainsRune(d.Path, os.PathListSeparator) {
		return d.misnamed(string(os.PathListSeparator), "splits Java's class path")
	}
	return nil
}

func (d Directory) misnamed(part, why string) error {
	return &Problem{
		Finding: fmt.Sprintf("%s, %q, has %q in its name, which %s", d.What, d.Path, part, why),
		Remedy:  "set " + d.Setting + " to another one",
	}
}

func hasOwn() bool {
	_, err := os.Stat(Own)
	return platform.Linux && err == nil
}
