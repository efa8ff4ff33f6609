// Package workspace finds the go.work that a module is built in, and replaces the directories in
// a go.work or go.mod, so that the go command can run on a copy.
package workspace

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/modfile"
)

// Read returns the text of a file, or an error that is fs.ErrNotExist. os.ReadFile is such a
// function.
type Read func(path string) ([]byte, error)

// Of returns the path of the go.work that uses the module in dir, which must be absolute. It returns "" if there is no
// go.work, or if the go.work does not list the module, because the go command cannot build the module in that
// workspace.
func Of(dir string, read Read) (string, error) { return using(dir, os.Getenv("GOWORK"), read) }

// Disabled returns the go.work that [Of] would return without GOWORK=off. It returns "" if GOWORK has another value, or
// if that go.work cannot be read.
func Disabled(dir string, read Read) string {
	if os.Getenv("GOWORK") != "off" {
		return ""
	}
	path, _ := using(dir, "", read)
	return path
}

func using(dir, named string, read Read) (string, error) {
	path, text, err := Find(dir, named, read)
	if path == "" || err != nil {
		return "", err
	}
	uses := false
	_, err = Relocate(path, text, func(d Directory) (string, error) {
		uses = uses || d.Verb == "use" && Same(d.Path, dir)
		return d.Path, nil
	})
	if !uses || err != nil {
		return "", err
	}
	return path, nil
}

// Find returns the go.work that the go command would use for a value of GOWORK: the file that it names, or the nearest
// one at or above dir. The path is empty if there is none.
func Find(dir, named string, read Read) (path string, text []byte, err error) {
	switch named {
	case "off":
		return "", nil, nil
	case "", "auto":
	default:
		text, err := read(named)
		if err != nil {
			return "", nil, fmt.Errorf("read the go.work that GOWORK names: %w", err)
		}
		return named, text, nil
	}
	for {
		path := filepath.Join(dir, "go.work")
		text, err := read(path)
		if err == nil {
			return path, text, nil
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return "", nil, fmt.Errorf("look for a go.work: %w", err)
		}
		above := filepath.Dir(dir)
		if above == dir {
			return "", nil, nil
		}
		dir = above
	}
}

// Root returns the nearest directory at or above dir that has a go.mod, as an absolute path, or "".
func Root(dir string) (string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", fmt.Errorf("find the directory of the module: %w", err)
	}
	for ; ; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
		if dir == filepath.Dir(dir) {
			return "", nil
		}
	}
}

// RootOrSelf is like [Root] for an absolute directory, but returns dir if it is not in a module.
func RootOrSelf(dir string) string {
	root, _ := Root(dir) // Only a relative directory can cause an error.
	return cmp.Or(root, dir)
}

// Same reports whether two paths lead to the same directory.
func Same(a, b string) bool {
	if a == b {
		return true
	}
	x, errA := os.Stat(a)
	y, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(x, y)
}

// Directory is a directory in a go.work or go.mod.
type Directory struct {
	// Verb is "use" or "replace".
	Verb string
	// Module is the module that is replaced; empty for "use".
	Module string
	// Path is absolute.
	Path string
}

// Relocate returns the text of the go.work or go.mod at path, with each directory d replaced by to(d). If that is
// empty, the line is removed.
func Relocate(path string, text []byte, to func(Directory) (string, error)) ([]byte, error) {
	// Parse leniently, because a newer go command may support more directives. The syntax tree still contains all
	// lines.
	f, err := modfile.ParseLax(path, text, nil)
	if err != nil {
		return nil, err
	}
	change := func(verb string, l *modfile.Line, words []string) error {
		at := slices.Index(words, "=>") + 1
		switch {
		case verb == "use" && len(words) == 1:
		case verb == "replace" && at > 0 && len(words) == at+1: // a replace by a release would have a version
		default:
			return nil
		}
		d := Directory{Verb: verb, Path: unquoted(words[at])}
		if verb == "replace" {
			d.Module = unquoted(words[0])
		}
		if !filepath.IsAbs(d.Path) {
			d.Path = filepath.Join(filepath.Dir(path), filepath.FromSlash(d.Path))
		}
		d.Path = filepath.Clean(d.Path)
		dir, err := to(d)
		if dir == "" {
			l.Token = nil // Cleanup removes it
		} else {
			words[at] = modfile.AutoQuote(dir)
		}
		return err
	}
	for _, s := range f.Syntax.Stmt {
		var err error
		switch s := s.(type) {
		case *modfile.Line:
			err = change(s.Token[0], s, s.Token[1:])
		case *modfile.LineBlock:
			for _, l := range s.Line {
				err = errors.Join(err, change(s.Token[0], l, l.Token))
			}
		}
		if err != nil {
			return nil, err
		}
	}
	f.Syntax.Cleanup()
	return modfile.Format(f.Syntax), nil
}

func unquoted(word string) string {
	if plain, err := strconv.Unquote(word); err == nil && strings.ContainsAny(word[:1], "\"`") {
		return plain
	}
	return word
}
