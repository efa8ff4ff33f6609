package suite

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime/auto"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/directory"
)

// Requires returns an error for modules that are not in the build list of the cases' module, because no case can test
// them. It ignores errors of the go command, which List reports later.
func (s Suite) Requires(ctx context.Context, modules ...string) error {
	modules = slices.DeleteFunc(slices.Clone(modules), s.embeds)
	modules = slices.DeleteFunc(modules, s.Module().IsUsedByService) // A case may run the service's program.
	if len(modules) == 0 {
		return nil
	}
	quiet := gocmd.Runner{Dir: s.Dir} // the listing repeats any error
	list := []string{"list", "-mod=readonly", "-m", "-e", "-f", "{{.Path}}\t{{with .Error}}{{.Err}}{{end}}"}
	text, err := quiet.Run(ctx, append(list, modules...)...)
	if err != nil {
		return nil
	}
	for line := range strings.Lines(text) {
		if module, words, _ := strings.Cut(line, "\t"); strings.Contains(words, "not a known dependency") {
			return fmt.Errorf("no case here is about %s, because the tests do not import it; "+
				"name a client by its module path, as in github.com/twmb/franz-go=v1.22.3; "+
				"faultgate list -json prints the clients of the cases, and with --own those of yours", module)
		}
	}
	return nil
}

// CheckPackages rejects directories that are missing or have no Go files. The go command checks other package names
// during the run.
func (s Suite) CheckPackages() error { return checkPackages(s.Dir, s.rootPackages()...) }

func checkPackages(root string, packages ...string) error {
	for _, p := range packages {
		if !strings.HasPrefix(p, "./") && !strings.HasPrefix(p, "../") {
			if at, err := os.Stat(filepath.Join(root, p)); err == nil && at.IsDir() && !filepath.IsAbs(p) && p != "." && p != ".." {
				return fmt.Errorf("%q: the name of a directory begins with ./, as ./%s", p, filepath.ToSlash(p))
			}
			continue
		}
		dir, _, below := strings.Cut(p, "...")
		if below {
			dir, _ = path.Split(dir) // A pattern such as ./kafka... may end within a name.
		}
		files, err := os.ReadDir(filepath.Join(root, dir))
		if errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%q: there is no such directory in %s; faultgate list names the packages that have cases", p, root)
		}
		isGo := func(file fs.DirEntry) bool { return strings.HasSuffix(file.Name(), ".go") }
		if err == nil && !below && !slices.ContainsFunc(files, isGo) {
			return fmt.Errorf("%q: there are no Go files in that directory; faultgate list names the packages that have cases", p)
		}
	}
	return nil
}

// checkPattern rejects an invalid regular expression in -run or -skip before the tests are built.
func checkPattern(flags []string) error {
	for _, flag := range extractFlags(flags, "run", "skip") {
		name, value, _ := strings.Cut(flag, "=")
		if _, err := regexp.Compile(value); err != nil {
			return fmt.Errorf("%s %q after --: %w", name, value, err)
		}
	}
	return nil
}

// CheckFlags has the go command validate the go test flags. Unknown flags are left to the tests. It rejects an argument
// that is neither a flag nor a flag's value, which would name a package or end the flags.
func (s Suite) CheckFlags(ctx context.Context) error {
	if reason := refused(ctx, s.Dir, s.Flags...); reason != "" {
		return results.FlagsRefused(reason)
	}
	for i, arg := range s.Flags {
		isFlag := strings.HasPrefix(arg, "-")
		ends := arg == "--" || arg == "-args" || arg == "--args"
		if isFlag && !ends {
			continue
		}
		// If the go command still parses a flag after this argument, the argument is the value of a flag.
		probe := append(slices.Clone(s.Flags[:i+1]), invalidFlag)
		if refused(ctx, s.Dir, probe...) != "" || ctx.Err() != nil {
			continue
		}
		if ends {
			return checkPattern(s.Flags[:i]) // the remaining arguments belong to the tests
		}
		return fmt.Errorf("%q after -- is neither a flag of go test nor the value of one; "+
			"pass packages with --packages, and arguments of the tests after -args", arg)
	}
	return checkPattern(s.Flags)
}

// invalidFlag is a flag that the go command rejects, unless a package or the end of its flags precedes it.
const invalidFlag = "-count=none"

// refused returns the go command's error message for invalid go test flags, or "". It uses no real package or module.
func refused(ctx context.Context, dir string, flags ...string) (reason string) {
	if len(flags) == 0 {
		return ""
	}
	var words bytes.Buffer
	// The first flag ends the list of packages.
	args := append([]string{"test", "faultgate.invalid/nowhere", "-json"}, flags...)
	cmd := gocmd.Command(ctx, dir, []string{"GO111MODULE=off", gocmd.InWorkspace("")}, args...)
	cmd.Stderr = &words
	if ended, is := errors.AsType[*exec.ExitError](cmd.Run()); !is || ended.ExitCode() != 2 {
		return "" // the run reports other errors
	}
	reason, _, is := strings.Cut(words.String(), "\nusage: ")
	if !is {
		return "" // A flag such as -h has made the go command print only its usage.
	}
	return gocmd.LastLine(reason)
}

// CheckDirectories checks that the tests can write to their working directories and run programs from them. It runs
// before the build, because no case can report the problem if go test cannot run its binaries.
func CheckDirectories(ctx context.Context, module gobuild.Module, in settings.Settings) error {
	temp := directory.Temp()
	build := directory.Build(module.TmpDir(ctx))
	for _, check := range []func() error{
		temp.CheckName, temp.CheckWrite, build.CheckWrite,
		func() error { return build.CheckExecute(ctx) },
	} {
		if err := check(); err != nil {
			return err
		}
	}
	// The error is ignored, because the tests report a missing runtime themselves.
	if chosen, _ := auto.Resolve(ctx, in.Runtime); chosen == auto.Container {
		return nil
	}
	return directory.CheckProcesses(ctx, in.Cache)
}
