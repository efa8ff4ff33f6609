package main

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	gomodule "golang.org/x/mod/module"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/buildlist"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
)

// hiddenChanges finds what a comparison with a git revision would miss by looking at the selected versions alone.
func (p *compare) hiddenChanges(c *cobra.Command, sc *scope, at *about) error {
	if sc.base == nil || sc.base.Commit == "" {
		return nil
	}
	edited, err := buildlist.EditedFiles(c.Context(), sc.base, sc.head)
	if err != nil {
		return err
	}
	services, err := p.servicesOf(sc.head)
	if err != nil {
		return err
	}
	dirs := append(services, sc.head.Dir())
	for _, file := range edited {
		if filepath.Base(file) == "go.mod" && !slices.Contains(dirs, filepath.Dir(file)) {
			at.note(c, file+" changed too and is another module; compare it with --head")
		}
	}
	work := sc.base.UntrackedWorkspace()
	if work != "" {
		at.note(c, work+" is not tracked, so it selects versions on both sides; GOWORK=off compares without it")
	}
	for _, ch := range sc.same {
		module := ch.module()
		vendored := func(file string) bool {
			root, _, found := strings.Cut(file, "/vendor/"+module+"/")
			return found && slices.ContainsFunc(dirs, func(dir string) bool { return pins.Within(dir, root) }) && !isOfAddOn(file, root, module, sc.head)
		}
		switch {
		case p.ignores(module):
		case slices.ContainsFunc(edited, vendored):
			sc.untested = append(sc.untested, ch.untested("its vendored files were edited, and only modules can be tested: keep the patch in a directory that a replace directive names"))
		case work != "" && sc.base.Required(module) != sc.head.Required(module):
			sc.untested = append(sc.untested, ch.untested("go.mod changes its version, but the untracked "+work+" overrides it: compare with GOWORK=off"))
		}
	}
	return nil
}

// isOfAddOn reports whether a vendored file below a client's path belongs to another module, such as pkg/kadm.
func isOfAddOn(file, root, client string, m *buildlist.Module) bool {
	return slices.ContainsFunc(m.Requires(), func(other string) bool {
		return strings.HasPrefix(other, client+"/") && pins.Within(file, root+"/vendor/"+other)
	})
}

func (p *compare) ignores(module string) bool {
	return gomodule.MatchPrefixPatterns(strings.Join(p.ignored, ","), module)
}
