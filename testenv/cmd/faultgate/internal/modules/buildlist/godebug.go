package buildlist

import (
	"context"
	"go/build"
	"go/version"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/godebug"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Godebug returns the godebug settings with which another main module gets the GODEBUG defaults of this module's
// programs. They always have the key "default". In a workspace, they are those of the go.work.
func (m *Module) Godebug(ctx context.Context) (map[string]string, error) {
	f, release, err := m.mainFile(ctx)
	if err != nil {
		return nil, err
	}
	return withSettings(map[string]string{"default": version.Lang("go" + release)}, argumentsOf(f.Syntax, "godebug")), nil
}

// LostGodebug returns the phrases of [godebug.Lost] for all programs of a module that is on disk. There are none if the
// module is itself built with a Go that has removed those settings.
func (m *Module) LostGodebug(ctx context.Context) ([]string, error) {
	f, release, err := m.mainFile(ctx)
	if err != nil {
		return nil, err
	}
	toolchains := append(argumentsOf(f.Syntax, "toolchain"), "go"+release)
	if version.Compare(slices.MaxFunc(toolchains, version.Compare), godebug.RemovedBy) >= 0 {
		return nil, nil
	}
	settings, err := m.Godebug(ctx)
	if err != nil {
		return nil, err
	}
	programs := programsIn(m.Dir())
	if len(programs) == 0 {
		return godebug.Lost(settings), nil
	}
	var phrases []string
	for _, program := range programs {
		phrases = append(phrases, godebug.Lost(withSettings(settings, debugLines(program)))...)
	}
	return seq.Distinct(phrases), nil
}

// withSettings returns a copy of settings in which each KEY=VALUE of more applies.
func withSettings(settings map[string]string, more []string) map[string]string {
	settings = maps.Clone(settings)
	for _, setting := range more {
		key, value, _ := strings.Cut(setting, "=")
		settings[key] = value
	}
	return settings
}

// debugLines returns the KEY=VALUE of each //go:debug line of a program.
func debugLines(program *build.Package) (settings []string) {
	for _, d := range program.Directives {
		if words := strings.Fields(d.Text); len(words) == 2 && words[0] == "//go:debug" {
			settings = append(settings, words[1])
		}
	}
	return settings
}

// programsIn returns the main packages of the module in root, as far as they can be read. It does not run the go command,
// which may reject the module's settings.
func programsIn(root string) (programs []*build.Package) {
	_ = filepath.WalkDir(root, func(dir string, entry fs.DirEntry, _ error) error {
		if entry == nil || !entry.IsDir() {
			return nil
		}
		if dir != root && endsModule(dir) {
			return filepath.SkipDir
		}
		if p, _ := build.ImportDir(dir, 0); p.IsCommand() {
			programs = append(programs, p)
		}
		return nil
	})
	return programs
}

// endsModule reports whether the pattern ./... leaves out a directory below a module's root.
func endsModule(dir string) bool {
	name := filepath.Base(dir)
	if name == "testdata" || name == "vendor" || strings.ContainsAny(name[:1], "._") {
		return true
	}
	_, err := os.Stat(filepath.Join(dir, "go.mod"))
	return err == nil
}
