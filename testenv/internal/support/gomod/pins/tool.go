package pins

import (
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"
	"golang.org/x/mod/modfile"
)

// A module declares one of these packages as a tool, so that go tool faultgate works in it.
var (
	// Launcher builds the command in brokerfault's own module graph, where the module's pins do not apply.
	Launcher = Harness + "/testenv/tool/faultgate"
	// Command is the command itself, whose dependencies then join the module's graph and its vendor directory.
	Command = Harness + "/testenv/cmd/faultgate"
)

// Tool returns [Launcher] or [Command] if the module declares it as a tool, and otherwise "".
func (m *Module) Tool() string {
	i := slices.IndexFunc(m.file.Tool, func(t *modfile.Tool) bool { return t.Path == Launcher || t.Path == Command })
	if i < 0 {
		return ""
	}
	return m.file.Tool[i].Path
}

// SetTool declares [Launcher] or [Command] as a tool, in place of the other.
func (m *Module) SetTool(path string) error {
	_ = m.file.DropTool(m.Tool()) // Neither edit fails.
	_ = m.file.AddTool(path)
	return m.save()
}

// Faultgate returns the shell command that runs faultgate in the module's directory.
func (m *Module) Faultgate() string {
	if m.Tool() == "" {
		return "faultgate"
	}
	return m.GoTool("")
}

// GoTool returns the shell command that runs the module's tool in dir, or in the current directory if dir is empty.
func (m *Module) GoTool(dir string) string {
	words := append(m.GoSettings(), "go")
	if dir != "" {
		words = append(words, "-C", shellescape.Quote(dir))
	}
	name := "faultgate"
	if slices.ContainsFunc(m.peers, func(peer *Module) bool { return peer.Tool() != "" && peer.Tool() != m.Tool() }) {
		name = m.Tool() // Both tools of the workspace have the short name.
	}
	return strings.Join(append(words, "tool", name), " ")
}

// GoSettings returns the assignments that a shell command needs to run the go command in the module.
func (m *Module) GoSettings() []string {
	if m.besideWork {
		return []string{"GOWORK=off"}
	}
	return nil
}

// IsVendored reports whether the module has a vendor directory of its own.
func (m *Module) IsVendored() bool { return exists(m.Dir, "vendor/modules.txt") }
