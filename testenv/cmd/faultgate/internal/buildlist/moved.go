package buildlist

import (
	"context"
	"fmt"
	"path"
	"path/filepath"
	"strings"

	"golang.org/x/mod/modfile"
)

// follow reads the module of the head from the directory that it had in the commit, or marks it as new.
func (m *Module) follow(ctx context.Context, head *Module) error {
	var found []string
	for file, e := range m.commit.files {
		if path.Base(file) != "go.mod" || e.mode == symlink || e.mode == submodule {
			continue
		}
		text, err := git(ctx, m.commit.top, "cat-file", "blob", e.object)
		if err != nil {
			return err
		}
		if modfile.ModulePath([]byte(text)) == head.Path() {
			found = append(found, file)
		}
	}
	switch len(found) {
	case 0:
		m.IsNew, m.gomod = true, &modfile.File{Module: head.gomod.Module}
		return nil
	case 1:
		m.file = filepath.Join(m.commit.top, filepath.FromSlash(found[0]))
		m.Moved = path.Dir(found[0])
		return m.read(ctx)
	}
	return fmt.Errorf("%s has several modules named %s, and none is in the module's current directory: %s", m.Name, head.Path(), strings.Join(found, ", "))
}
