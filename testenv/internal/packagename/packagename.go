// Package packagename has the names by which the cases of a conformance suite begin: those of the packages
// that call it.
package packagename

import (
	"os"
	"path/filepath"
	"reflect"
	"runtime/debug"
	"strings"

	"golang.org/x/mod/module"
)

// OfTest returns the last part of the import path of the package whose test runs. The directory of a
// module's first package may have any name.
func OfTest() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		if name := Of(strings.TrimSuffix(info.Path, ".test")); name != "" {
			return name
		}
	}
	dir, _ := os.Getwd()
	return filepath.Base(dir)
}

// IsUsers reports whether the test that runs is in another module than this one.
func IsUsers() bool {
	type here struct{}
	own := strings.TrimSuffix(reflect.TypeFor[here]().PkgPath(), "testenv/internal/packagename")
	info, ok := debug.ReadBuildInfo()
	return !ok || !strings.HasPrefix(info.Path, own)
}

// Of returns the last part of an import path, such as "example.com/orders/v2", without a major version. It
// returns nothing for files that were named in place of a package.
func Of(path string) string {
	if path == "" || path == "command-line-arguments" {
		return ""
	}
	if prefix, _, ok := module.SplitPathVersion(path); ok {
		path = prefix
	}
	return path[strings.LastIndex(path, "/")+1:]
}
