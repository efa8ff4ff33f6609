package built

import (
	"os"
	"path/filepath"
	"reflect"
	"runtime/debug"
	"strings"

	"golang.org/x/mod/module"
)

// TestPackageName returns the last part of the import path of the package whose test runs. It prefers the import path
// because the directory of a module's root package may have any name.
func TestPackageName() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		if name := PackageName(strings.TrimSuffix(info.Path, ".test")); name != "" {
			return name
		}
	}
	dir, _ := os.Getwd()
	return filepath.Base(dir)
}

// TestPackage returns the import path of the package whose test runs.
func TestPackage() string {
	if info, ok := debug.ReadBuildInfo(); ok && info.Path != "" {
		return strings.TrimSuffix(info.Path, ".test")
	}
	return TestPackageName()
}

// IsUsersPackage reports whether the running test is outside brokerfault's own packages.
func IsUsersPackage() bool {
	type here struct{}
	own, _, _ := strings.Cut(reflect.TypeFor[here]().PkgPath(), "testenv/internal/")
	info, ok := debug.ReadBuildInfo()
	return !ok || !strings.HasPrefix(info.Path, own)
}

// PackageName returns the last part of an import path, such as "example.com/orders/v2", without a major version. It
// returns "" if the go command was given files instead of a package.
func PackageName(path string) string {
	if path == "" || path == "command-line-arguments" {
		return ""
	}
	if prefix, _, ok := module.SplitPathVersion(path); ok {
		path = prefix
	}
	return path[strings.LastIndex(path, "/")+1:]
}
