// Package godebug knows the GODEBUG settings that Go has removed. A service that is built with an older Go can still have
// them, but the go command that builds its tests rejects them.
package godebug

import (
	"fmt"
	"go/version"
	"maps"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"
)

// removal describes a removed setting. The source is the table in Go's package internal/godebugs.
type removal struct {
	// old has the values that selected the former behavior.
	old []string
	// changed is the first release whose go line no longer gives old[0] by default. It is empty if no recent Go has that
	// default.
	changed string
}

var removed = map[string]removal{
	"asynctimerchan":  {old: []string{"1", "2"}, changed: "go1.23"},
	"gotypesalias":    {old: []string{"0"}, changed: "go1.23"},
	"tls10server":     {old: []string{"1"}, changed: "go1.22"},
	"tls3des":         {old: []string{"1"}, changed: "go1.23"},
	"tlskyber":        {old: []string{"0"}},
	"tlsrsakex":       {old: []string{"1"}, changed: "go1.22"},
	"tlsunsafeekm":    {old: []string{"1"}, changed: "go1.22"},
	"x509keypairleaf": {old: []string{"0"}, changed: "go1.23"},
	"x509sha1":        {old: []string{"1"}},
}

// RemovedBy is the first release that has none of the removed settings.
const RemovedBy = "go1.27"

// IsRemoved reports whether Go has removed the setting with a key.
func IsRemoved(key string) bool {
	_, is := removed[key]
	return is
}

// WithoutRemoved returns a go.mod or go.work without the removed settings, for a copy that any go command has to accept.
// It returns a text that it cannot parse unchanged.
func WithoutRemoved(text []byte) []byte {
	f, err := modfile.ParseLax("", text, nil)
	if err != nil {
		return text
	}
	drop := func(line *modfile.Line) {
		if key, _, _ := strings.Cut(line.Token[len(line.Token)-1], "="); IsRemoved(key) {
			line.Token = nil // Cleanup removes the line.
		}
	}
	for _, statement := range f.Syntax.Stmt {
		if line, is := statement.(*modfile.Line); is && line.Token[0] == "godebug" {
			drop(line)
		}
		if block, is := statement.(*modfile.LineBlock); is && block.Token[0] == "godebug" {
			for _, line := range block.Line {
				drop(line)
			}
		}
	}
	f.Syntax.Cleanup()
	return modfile.Format(f.Syntax)
}

// Lost describes the former behavior that a program gets from its settings, and that its tests cannot have. The key
// "default" names the release whose defaults apply. There is one phrase for each setting, and one for all defaults.
func Lost(settings map[string]string) (phrases []string) {
	release := settings["default"]
	var defaults []string
	for _, key := range slices.Sorted(maps.Keys(removed)) {
		r := removed[key]
		switch value, isSet := settings[key]; {
		case slices.Contains(r.old, value):
			phrases = append(phrases, fmt.Sprintf("godebug %s=%s, which the tests' Go has removed", key, value))
		case !isSet && version.Compare(release, r.changed) < 0:
			defaults = append(defaults, key+"="+r.old[0])
		}
	}
	if len(defaults) > 0 {
		const format = "godebug %s, the defaults of %s that the tests' Go has removed"
		phrases = append(phrases, fmt.Sprintf(format, strings.Join(defaults, ","), release))
	}
	return phrases
}
