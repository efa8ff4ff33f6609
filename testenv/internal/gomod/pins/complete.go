package pins

import (
	"context"
	"fmt"
	"go/version"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/tool"
)

// listsAll reports whether go.mod lists its indirect requirements, unlike one from before Go 1.17 or an untidy one.
func (m *Module) listsAll() bool {
	lacksCarrier := func(l library.Library) bool {
		return m.required(l.Module) != "" && slices.ContainsFunc(l.Carriers, func(c string) bool { return m.required(c) == "" })
	}
	unpruned := m.file.Go == nil || version.Compare("go"+m.file.Go.Version, "go1.17") < 0
	return len(m.file.Require) == 0 || !unpruned && !slices.ContainsFunc(library.All, lacksCarrier)
}

// complete resolves the build list unless go.mod lists it.
func (m *Module) complete(ctx context.Context) error {
	if m.listsAll() {
		return nil
	}
	return m.resolveBuildList(ctx)
}

// resolveBuildList raises the client requirements, in memory, to the versions that the go command selects.
// It may need the network.
func (m *Module) resolveBuildList(ctx context.Context) error {
	m.completion.Do(func() {
		if err := m.addBuildList(ctx); err != nil {
			m.incomplete = fmt.Errorf("read the versions of %s: %w", m.Path, err)
		}
	})
	return m.incomplete
}

func (m *Module) addBuildList(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "brokerfault-gomod-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	for _, name := range []string{"go.mod", "go.sum"} { // The go command may rewrite them.
		text, _ := os.ReadFile(filepath.Join(m.Dir, name))
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			return err
		}
	}
	args := []string{"list", "-mod=mod", "-modfile=" + filepath.Join(dir, "go.mod"), "-m", "-e", "-f", "{{.Path}} {{.Version}}"}
	for _, l := range library.All {
		args = slices.Concat(args, l.Paths(), l.Carriers)
	}
	out, err := tool.Output(tool.Go(ctx, m.Dir, []string{"GOWORK=off", "GOFLAGS="}, args...))
	if err != nil {
		return err
	}
	listsAll := m.listsAll() // Other modules of the graph then provide no package.
	for line := range strings.Lines(out) {
		if fields := strings.Fields(line); len(fields) == 2 && (m.required(fields[0]) != "" || !listsAll) {
			m.file.AddNewRequire(fields[0], fields[1], true)
		}
	}
	return nil
}
