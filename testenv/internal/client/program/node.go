package program

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// blockStdout is a module for Node.js. Only the stream of a pipe or a terminal has a handle.
const blockStdout = `const handle = process.stdout._handle;
if (handle && handle.setBlocking) handle.setBlocking(true);
`

// withBlockingNode returns a program's variables, and one that makes Node.js wait for a full pipe, as it waits for a file or a
// terminal. Node would otherwise queue the lines that [Stdout] holds, and a correct consumer would commit them. Every program gets
// the variable, because a script or npm may start Node. dir receives the module.
func withBlockingNode(variables []string, dir string) ([]string, error) {
	const prefix = "NODE_OPTIONS="
	module := filepath.Join(dir, "block-stdout.cjs")
	if err := os.WriteFile(module, []byte(blockStdout), 0o644); err != nil {
		return nil, fmt.Errorf("write a module for Node.js: %w", err)
	}
	options := `--require "` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(module) + `"`
	for _, variable := range slices.Backward(variables) {
		if own, isSet := strings.CutPrefix(variable, prefix); isSet {
			options += " " + own
			break
		}
	}
	return append(slices.Clip(variables), prefix+options), nil // The last value of a variable counts.
}
