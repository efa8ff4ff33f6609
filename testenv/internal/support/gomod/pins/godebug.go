package pins

import (
	"go/version"
	"maps"
	"slices"

	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/godebug"
)

// godebugMark distinguishes the godebug directives that follow the service from the user's own.
const godebugMark = "// faultgate pin: as in the service"

// SetGodebug gives a go.mod the godebug settings of a service, in place of those that an earlier call has written.
// It leaves out the settings that Go has removed.
func SetGodebug(f *modfile.File, settings map[string]string) {
	settings = maps.Clone(settings)
	maps.DeleteFunc(settings, func(key, _ string) bool { return godebug.IsRemoved(key) })
	isMark := func(c modfile.Comment) bool { return c.Token == godebugMark }
	for _, g := range f.Godebug {
		if _, stays := settings[g.Key]; !stays && g.Syntax != nil && slices.ContainsFunc(g.Syntax.Suffix, isMark) {
			_ = f.DropGodebug(g.Key) // It never fails.
		}
	}
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		_ = f.AddGodebug(key, settings[key]) // It never fails.
	}
	f.Cleanup()
	for _, g := range f.Godebug {
		if _, isSet := settings[g.Key]; isSet {
			g.Syntax.Suffix = []modfile.Comment{{Token: godebugMark, Suffix: true}}
		}
	}
}

// PinGodebug writes a service's godebug settings into the module's go.mod. It leaves out a default that the module's own go
// line already gives. It does nothing in a workspace, whose go.work sets the defaults of the service and the tests alike.
func (m *Module) PinGodebug(settings map[string]string) error {
	if m.InWorkspace() {
		return nil
	}
	settings = maps.Clone(settings)
	if m.file.Go != nil && settings["default"] == version.Lang("go"+m.file.Go.Version) {
		delete(settings, "default")
	}
	SetGodebug(m.file, settings)
	return m.save()
}
