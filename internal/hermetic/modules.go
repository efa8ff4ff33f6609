package hermetic

import (
	"archive/zip"
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"testing"
)

// Files maps relative paths, with slashes, to the text of their files.
type Files map[string]string

// Write writes the files below dir, and creates their directories.
func (f Files) Write(t testing.TB, dir string) {
	t.Helper()
	for name, text := range f {
		path := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// GoMod returns the text of a module's go.mod, which ends with directives.
func GoMod(module, directives string) string {
	return "module " + module + "\n\ngo 1.27\n\n" + directives + "\n"
}

// Proxy is a module proxy in a temporary directory.
type Proxy struct {
	t   testing.TB
	dir string
	// lists has each module's versions, one on each line.
	lists map[string]string
}

// NewProxy returns an empty proxy. For the rest of the test, the go command has no other modules, and uses no network.
func NewProxy(t testing.TB) *Proxy {
	t.Helper()
	dir := t.TempDir()
	t.Setenv("GOPROXY", "file://"+filepath.ToSlash(dir))
	t.Setenv("GOSUMDB", "off")
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Setenv("GOFLAGS", "-buildvcs=false -modcacherw") // The test could not remove a read-only cache.
	return &Proxy{t: t, dir: dir, lists: map[string]string{}}
}

// Publish adds a release of a module, whose go.mod has the directives. The module's path must have no capital letter.
func (p *Proxy) Publish(module, version, directives string, source Files) {
	p.t.Helper()
	files := Files{"go.mod": GoMod(module, directives)}
	maps.Copy(files, source)
	archive, err := files.zip(module + "@" + version + "/")
	if err != nil {
		p.t.Fatal(err)
	}
	p.lists[module] += version + "\n"
	release := Files{
		"list":            p.lists[module],
		version + ".info": `{"Version":"` + version + `"}`,
		version + ".mod":  files["go.mod"],
		version + ".zip":  archive,
	}
	release.Write(p.t, filepath.Join(p.dir, filepath.FromSlash(module), "@v"))
}

// zip returns an archive of the files, in which each name begins with prefix.
func (f Files) zip(prefix string) (string, error) {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for name, text := range f {
		entry, err := w.Create(prefix + name)
		if err != nil {
			return "", err
		}
		if _, err := entry.Write([]byte(text)); err != nil {
			return "", err
		}
	}
	err := w.Close()
	return archive.String(), err
}
