package buildlist

import (
	"context"

	"golang.org/x/mod/modfile"
)

// goLine returns the version in a file's go line, or the one that the go command assumes without that line.
func goLine(f *modfile.File, assumed string) string {
	if f.Go == nil {
		return assumed
	}
	return f.Go.Version
}

// mainFile returns the file whose go, toolchain and godebug lines apply to the module's programs, and the version in its go
// line. In a workspace, that file is the go.work.
func (m *Module) mainFile(ctx context.Context) (f *modfile.File, release string, err error) {
	if m.work == "" {
		return m.gomod, goLine(m.gomod, "1.16"), nil
	}
	text, err := m.readFile(ctx)(m.work)
	if err == nil {
		f, err = modfile.ParseLax(m.work, text, nil)
	}
	if err != nil {
		return nil, "", unresolved("read the workspace of %s: %w", m.Name, err)
	}
	return f, goLine(f, "1.18"), nil
}

// argumentsOf returns the arguments of each directive with a verb that [modfile.ParseLax] leaves uninterpreted.
func argumentsOf(f *modfile.FileSyntax, verb string) (all []string) {
	if f == nil {
		return nil
	}
	for _, statement := range f.Stmt {
		if line, is := statement.(*modfile.Line); is && line.Token[0] == verb {
			all = append(all, line.Token[1:]...)
		}
		if block, is := statement.(*modfile.LineBlock); is && block.Token[0] == verb {
			for _, line := range block.Line {
				all = append(all, line.Token...)
			}
		}
	}
	return all
}
