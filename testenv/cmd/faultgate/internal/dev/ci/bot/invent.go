package main

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
)

// invent publishes a copy of a release in a module proxy's directory, under a higher version that no real release will
// have, and returns that version. Tests of a bump therefore do not depend on upstream's releases.
func invent(ctx context.Context, proxy string, m module.Version) (string, error) {
	out, err := gocmd.Output(gocmd.Command(ctx, os.TempDir(), nil, "mod", "download", "-json", m.String()))
	if err != nil {
		return "", err
	}
	var downloaded struct{ GoMod, Zip string }
	if err := json.Unmarshal([]byte(out), &downloaded); err != nil {
		return "", err
	}
	// The go command assumes that versions are immutable, so each release's copy gets a different version.
	patch := strings.TrimPrefix(m.Version, semver.MajorMinor(m.Version)+".")
	version := semver.MajorMinor(m.Version) + ".999" + patch
	archive, errZip := renamed(downloaded.Zip, m.String(), m.Path+"@"+version)
	gomod, errMod := os.ReadFile(downloaded.GoMod)
	escaped, errPath := module.EscapePath(m.Path)
	dir := filepath.Join(proxy, escaped, "@v")
	if err := errors.Join(errZip, errMod, errPath, os.MkdirAll(dir, 0o755)); err != nil {
		return "", fmt.Errorf("copy %s: %w", m, err)
	}
	name := filepath.Join(dir, version)
	info := fmt.Appendf(nil, `{"Version":%q}`, version)
	return version, write(map[string][]byte{name + ".zip": archive, name + ".mod": gomod, name + ".info": info})
}

// renamed returns a copy of a zip file with the prefix of its file names replaced.
func renamed(file, from, to string) ([]byte, error) {
	r, err := zip.OpenReader(file)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for _, f := range r.File {
		header := f.FileHeader
		header.Name = to + strings.TrimPrefix(f.Name, from)
		compressed, errOpen := f.OpenRaw()
		entry, errCreate := w.CreateRaw(&header)
		if err := errors.Join(errOpen, errCreate); err != nil {
			return nil, err
		}
		if _, err := io.Copy(entry, compressed); err != nil {
			return nil, err
		}
	}
	err = w.Close()
	return b.Bytes(), err
}
