// Package repo finds the source of brokerfault that belongs to this command, and names the revision of a source.
package repo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"golang.org/x/mod/modfile"
	gomodule "golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
)

// Location is where the cases of brokerfault are.
type Location struct {
	// Dir is empty in a test of the command, which provides its module.
	Dir string
	// Installed reports whether Dir is the checkout that the command was installed from, and not where it runs.
	Installed bool
}

// Locate finds the module with the cases. That is the current module if the command was built from it, and otherwise
// the command's checkout or its copy in the module cache.
func Locate(ctx context.Context, stderr io.Writer) (Location, error) {
	info, ok := debug.ReadBuildInfo()
	if !ok || testing.Testing() {
		return Location{}, nil
	}
	if here, err := (gocmd.Runner{Stderr: stderr}).GoMod(ctx, ""); err == nil {
		if text, err := os.ReadFile(here); err == nil && modfile.ModulePath(text) == info.Main.Path {
			return Location{Dir: filepath.Dir(here)}, nil
		}
	}
	// If the current module replaces brokerfault with a directory, or has it in its workspace, use that source.
	const local = "{{if or .Replace .Main}}{{.Dir}}{{end}}"
	if dir, err := (gocmd.Runner{}).Run(ctx, "list", "-mod=readonly", "-m", "-f", local, info.Main.Path); err == nil && dir != "" {
		return Location{Dir: dir}, nil
	}
	if dir := Clone(info.Main.Path); dir != "" {
		return Location{Dir: dir, Installed: true}, nil
	}
	if dir := builtFrom(info.Main.Path); dir != "" { // It is in the module cache.
		return Location{Dir: dir}, nil
	}
	// Run outside the service's module, whose go.mod may need a newer Go or a vendor directory.
	outside := gocmd.Runner{Dir: os.TempDir(), Stderr: stderr}
	text, err := outside.RunWith(ctx, []string{gocmd.InWorkspace("")}, "mod", "download", "-json", info.Main.Path+"@"+info.Main.Version)
	var got struct{ Dir, Error string }
	if err == nil {
		err = json.Unmarshal([]byte(text), &got)
	}
	if err == nil && got.Dir == "" {
		err = errors.New(got.Error)
	}
	if err != nil {
		return Location{}, fmt.Errorf("find the source of the cases, %s %s: %w", info.Main.Path, info.Main.Version, err)
	}
	return Location{Dir: got.Dir}, nil
}

// Clone returns the directory of the module that the command was built from, or "" if it is gone or in the module cache.
func Clone(module string) string {
	if dir := builtFrom(module); Release(dir) == "" {
		return dir
	}
	return ""
}

// Release returns the version of a module's directory in the module cache, or "" for any other directory.
func Release(dir string) string {
	_, escaped, _ := strings.Cut(filepath.Base(dir), "@")
	if version, err := gomodule.UnescapeVersion(escaped); err == nil && semver.IsValid(version) {
		return version
	}
	return ""
}

// builtFrom returns the source directory that the command was built from, or "" if it is gone.
func builtFrom(module string) string {
	_, file, _, _ := runtime.Caller(0)
	for dir := filepath.Dir(file); filepath.IsAbs(dir) && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if text, err := os.ReadFile(filepath.Join(dir, "go.mod")); err == nil && modfile.ModulePath(text) == module {
			return dir
		}
	}
	return ""
}

// Writable returns the directory of the module with the cases, which must not be in the read-only module cache.
func Writable(ctx context.Context, stderr io.Writer) (string, error) {
	at, err := Locate(ctx, stderr)
	if err != nil {
		return "", err
	}
	in := gocmd.Runner{Dir: at.Dir, Stderr: stderr}
	gomod, err := in.GoMod(ctx, "there is no go.mod here or above: run this in a clone of the suite's repository")
	if err != nil {
		return "", err
	}
	cache, err := in.Run(ctx, "env", "GOMODCACHE")
	if err != nil {
		return "", err
	}
	root := filepath.Dir(gomod)
	if strings.HasPrefix(root, cache+string(filepath.Separator)) {
		return "", fmt.Errorf("%s is in the module cache, which is read-only: run this in a clone of the suite's repository", root)
	}
	return root, nil
}
