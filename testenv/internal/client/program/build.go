package program

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// build compiles a main package into the empty directory bin.
func build(ctx context.Context, pkg goPackage, bin string) error {
	env, err := buildVariables(pkg)
	if err != nil {
		return err
	}
	// With a directory as its output, the go command rejects a package that is not main.
	return runGo(ctx, pkg.dir, env, "build", "-buildvcs=false", "-o", bin+string(filepath.Separator), ".")
}

// buildVariables returns the settings of the go command for a package. Those of this process are meant for the module of
// the tests, so they must not select the versions of another module.
func buildVariables(pkg goPackage) ([]string, error) {
	work, err := workspace.Of(pkg.root, os.ReadFile)
	if err != nil {
		return nil, err
	}
	if workspace.Same(pkg.root, pkg.testsRoot) {
		return []string{gocmd.InWorkspace(work)}, nil
	}
	// A tests module outside its service's workspace runs only with GOWORK=off, which then says nothing about the service.
	if work == "" && workspace.Disabled(pkg.testsRoot, os.ReadFile) == "" {
		work = workspace.Disabled(pkg.root, os.ReadFile)
	}
	if os.Getenv(evidence.FlagsForPrograms) == "1" {
		return []string{gocmd.InWorkspace(work), flagsWithout("modfile")}, nil
	}
	return []string{gocmd.InWorkspace(work), flagsWithout("mod", "modfile")}, nil
}

// flagsWithout returns the variable GOFLAGS without the named flags.
func flagsWithout(names ...string) string {
	flags := slices.DeleteFunc(splitFlags(gocmd.Flags()), func(flag string) bool {
		name, _, _ := strings.Cut(strings.TrimLeft(flag, `'"-`), "=")
		return slices.Contains(names, name)
	})
	// An empty variable would select the flags that go env -w has stored.
	return "GOFLAGS=" + strings.Join(append(flags, "-buildvcs=false"), " ")
}

// runGo runs a go command under the supervisor, so that neither its compilers nor its files outlive this process.
func runGo(ctx context.Context, dir string, env []string, args ...string) error {
	goCommand, err := Find("go", dir)
	if err != nil {
		return err
	}
	session, err := supervisor.Current()
	if err != nil {
		return err
	}
	temp, remove, err := supervisor.TempDir(os.Getenv("GOTMPDIR"), "brokerfault-build-")
	if err != nil {
		return err
	}
	defer remove()
	c := supervisor.Command{Args: append([]string{goCommand}, args...), Dir: dir, Log: filepath.Join(temp, "log")}
	c.Env = slices.Concat(os.Environ(), env, []string{"GOTMPDIR=" + temp, "PWD=" + dir})
	if err := session.Run(ctx, c); err != nil {
		messages, _ := os.ReadFile(c.Log)
		return fmt.Errorf("go %s in %s: %w: %s", args[0], dir, err, gocmd.WithoutProgress(string(messages)))
	}
	return nil
}
