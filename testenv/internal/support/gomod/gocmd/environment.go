package gocmd

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
)

const vendorFlag = "-mod=vendor"

// WithoutVendor returns GOFLAGS without -mod=vendor. The flag is replaced, because an empty variable would select the
// flags stored by go env -w.
func WithoutVendor() []string {
	return []string{"GOFLAGS=" + strings.ReplaceAll(Flags(), vendorFlag, "-mod=readonly")}
}

// Flags returns GOFLAGS as the go command finds it: in the environment, or else where go env -w has stored it.
func Flags() string {
	if flags := os.Getenv("GOFLAGS"); flags != "" {
		return flags
	}
	return strings.TrimSpace(stored("GOFLAGS"))
}

// stored returns the value of a variable that go env -w has stored. It reads the file, which is faster than go env.
func stored(name string) string {
	file := os.Getenv("GOENV")
	if file == "off" {
		return ""
	}
	if dir, err := os.UserConfigDir(); file == "" && err == nil {
		file = filepath.Join(dir, "go", "env")
	}
	text, _ := os.ReadFile(file) // Most users have none.
	last := ""
	for line := range strings.SplitSeq(string(text), "\n") {
		if value, is := strings.CutPrefix(line, name+"="); is {
			last = value
		}
	}
	return last
}

// InWorkspace returns the variable that selects a go.work, or none if work is empty.
func InWorkspace(work string) string { return "GOWORK=" + cmp.Or(work, "off") }
