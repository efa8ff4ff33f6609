// Package goenv reads the settings of go env -w without running the go command. It is outside testenv because package hermetic
// needs it too.
package goenv

import (
	"os"
	"path/filepath"
	"strings"
)

// Stored returns the values that go env -w has stored.
func Stored() map[string]string {
	file := os.Getenv("GOENV")
	if file == "off" {
		return nil
	}
	if dir, err := os.UserConfigDir(); file == "" && err == nil {
		file = filepath.Join(dir, "go", "env")
	}
	text, _ := os.ReadFile(file) // Most users have none.
	return Variables(strings.Split(string(text), "\n"))
}

// Variables parses NAME=VALUE entries.
func Variables(entries []string) map[string]string {
	all := map[string]string{}
	for _, entry := range entries {
		if name, value, is := strings.Cut(entry, "="); is && !strings.HasPrefix(name, "#") {
			all[name] = value
		}
	}
	return all
}
