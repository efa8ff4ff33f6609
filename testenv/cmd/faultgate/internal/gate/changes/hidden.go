package changes

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/buildlist"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

// findHiddenChanges looks for changes since the base's commit that the selected versions do not show, such as edits of
// vendored files or of another module's go.mod.
func (sc *Scope) findHiddenChanges(ctx context.Context) error {
	if sc.Base == nil || sc.Base.Commit == "" {
		return nil
	}
	edited, err := buildlist.EditedFiles(ctx, sc.Base, sc.Head)
	if err != nil {
		return err
	}
	dirs := append([]string{sc.Head.Dir()}, sc.serviceDirs...)
	for _, file := range edited {
		if filepath.Base(file) == "go.mod" && !slices.Contains(dirs, filepath.Dir(file)) {
			sc.Note(file + " changed too and is another module; compare it with --head")
		}
	}
	if disabled := sc.Head.DisabledWorkspace(ctx); disabled != "" {
		sc.Note("GOWORK=off is set, so the versions are not those of the workspace " + disabled)
	}
	work := sc.Base.UntrackedWorkspace()
	if work != "" {
		sc.Note(work + " is not tracked, so it selects versions on both sides; GOWORK=off compares without it")
	}
	for _, ch := range sc.same {
		module := ch.module()
		vendored := func(file string) bool {
			root, _, found := strings.Cut(file, "/vendor/"+module+"/")
			return found && slices.ContainsFunc(dirs, func(dir string) bool { return pins.Within(dir, root) }) &&
				!isOfAddOn(file, root, module, sc.Head)
		}
		isEdited := slices.ContainsFunc(edited, vendored)
		isOverridden := work != "" && sc.Base.Required(module) != sc.Head.Required(module)
		switch ignoredBy := sc.ignoredBy(module); {
		case ignoredBy != "" && isEdited:
			sc.Known.Ignored.Hide(ignoredBy, "the untested edits of the vendored files of "+module)
		case ignoredBy != "" && isOverridden:
			sc.Known.Ignored.Hide(ignoredBy, "the untested change of "+module+" in go.mod")
		case isEdited:
			const why = "its vendored files were edited, and only modules can be tested: " +
				"keep the patch in a directory that a replace directive names"
			sc.untested = append(sc.untested, ch.untested(why))
		case isOverridden:
			why := "go.mod changes its version, but the untracked " + work + " overrides it: compare with GOWORK=off"
			sc.untested = append(sc.untested, ch.untested(why))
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

// ignoredBy returns the value of --ignore that names all versions of a module, or "".
func (sc *Scope) ignoredBy(module string) string { return sc.Known.Ignored.Module(module, "") }
