package gobuild

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// A test may build its service's program, with Env.RunProgram or with a go command of its own. That command inherits GOFLAGS,
// where -modfile would give the service the go.mod of the tests. So only go test gets that flag. GOFLAGS has an overlay
// instead, which replaces each go.mod in its own directory.

// overlay is the file that the flag -overlay names.
type overlay struct{ Replace map[string]string }

// services returns the services of a tests module. It returns none for another module.
func (m Module) services() (tests *pins.Module, services []*pins.Module, err error) {
	if m.Shipped == nil {
		return nil, nil, nil
	}
	root, err := workspace.Root(m.Dir)
	if err != nil {
		return nil, nil, err
	}
	if tests, err = pins.Load(root); err != nil {
		return nil, nil, err
	}
	services, err = tests.Services()
	return tests, services, err
}

// IsUsedByService reports whether a service of the tests module requires a module, which the tests themselves may not.
func (m Module) IsUsedByService(module string) bool {
	_, services, _ := m.services() // The build reports the error.
	return slices.ContainsFunc(services, func(s *pins.Module) bool { return s.Source(module) != pins.Source{} })
}

// ForPrograms returns the environment and the flags in which go test uses a selection of [Module.WithShipped]. In that
// environment, a service's programs are built with its own go.mod, and with the chosen versions. done removes the temporary files.
func (m Module) ForPrograms(ctx context.Context, s Selection, chosen []ModuleVersion) (env, flags []string, done func(), err error) {
	tests, services, err := m.services()
	if s.modfile == "" || len(services) == 0 || err != nil {
		return s.Env, nil, func() {}, err // In the service's own module or workspace, the programs are built like the tests.
	}
	temp, done, err := supervisor.TempDir("", "faultgate-")
	if err != nil {
		return nil, nil, nil, err
	}
	added, err := writeOverlay(ctx, temp, s.goflags, tests.Dir, s.modfile, services, chosen)
	if err != nil {
		done()
		return nil, nil, nil, err
	}
	env = []string{"GOFLAGS=" + strings.TrimSpace(s.goflags+" "+added), gocmd.InWorkspace(""), evidence.FlagsForPrograms + "=1"}
	return env, []string{"-mod=mod", "-modfile=" + s.modfile}, done, nil
}

// writeOverlay writes the overlay and its files into temp, and returns the flags to add to goflags. gomod is the copy of the
// go.mod in testsDir.
func writeOverlay(
	ctx context.Context, temp, goflags, testsDir, gomod string, services []*pins.Module, chosen []ModuleVersion,
) (string, error) {
	files, err := overlayIn(goflags)
	if err != nil {
		return "", err
	}
	files.replaceModule(testsDir, gomod)
	// A vendor directory fits neither other versions nor the relocated directories of a revision's copy.
	_, errVendor := os.Stat(filepath.Join(testsDir, "vendor"))
	ignoresVendor := errVendor == nil
	for i, s := range services {
		others := seq.Filter(chosen, func(c ModuleVersion) bool {
			has := s.Source(c.Module)
			return c.Module != s.Path && has != pins.Source{} && !has.Same(c.Dependency().Source)
		})
		ignoresVendor = ignoresVendor || len(others)+len(s.Redirected()) > 0
		if len(others) == 0 {
			continue
		}
		copied := filepath.Join(temp, "service"+strconv.Itoa(i), "go.mod")
		if err := copyService(ctx, s.Dir, copied, gomod, others); err != nil {
			return "", fmt.Errorf("select the versions of %s: %w", s.Path, err)
		}
		files.replaceModule(s.Dir, copied)
	}
	file := filepath.Join(temp, "overlay.json")
	text, _ := json.Marshal(files) // Such a map can always be encoded.
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return "", fmt.Errorf("write the overlay: %w", err)
	}
	return seq.When(ignoresVendor, "-mod=readonly ") + quoted("-overlay="+file), nil
}

var overlayFlag = regexp.MustCompile(`-overlay=([^\s'"]+)`)

// overlayIn returns the user's own overlay in a value of GOFLAGS, or an empty one.
func overlayIn(goflags string) (overlay, error) {
	files := overlay{Replace: map[string]string{}}
	match := overlayFlag.FindStringSubmatch(goflags)
	if match == nil {
		return files, nil
	}
	text, err := os.ReadFile(match[1])
	if err == nil {
		err = json.Unmarshal(text, &files)
	}
	if err != nil {
		return files, fmt.Errorf("read the overlay of GOFLAGS: %w", err)
	}
	return files, nil
}

// replaceModule replaces the go.mod and the go.sum in dir by gomod and the go.sum beside it. The go command compares
// paths as text, and may reach dir with or without its symbolic links.
func (o overlay) replaceModule(dir, gomod string) {
	resolved, _ := filepath.EvalSymlinks(dir)
	for _, dir := range []string{dir, cmp.Or(resolved, dir)} {
		o.Replace[filepath.Join(dir, "go.mod")] = gomod
		sum := filepath.Join(filepath.Dir(gomod), "go.sum")
		if _, err := os.Stat(sum); err == nil {
			o.Replace[filepath.Join(dir, "go.sum")] = sum
		}
	}
}

// copyService copies the go.mod and the go.sum of the service in dir, and selects other versions in the copy. tests is the
// go.mod of the tests, whose replace directives have those versions already.
func copyService(ctx context.Context, dir, to, tests string, versions []ModuleVersion) error {
	f, err := parse(filepath.Join(dir, "go.mod"))
	if err != nil {
		return err
	}
	ofTests, err := parse(tests)
	if err != nil {
		return err
	}
	for _, r := range f.Replace {
		if OneOf(versions, r.Old.Path) {
			_ = f.DropReplace(r.Old.Path, r.Old.Version) // Neither edit fails.
		}
	}
	for _, r := range ofTests.Replace {
		if OneOf(versions, r.Old.Path) {
			_ = f.AddReplace(r.Old.Path, "", r.New.Path, r.New.Version)
		}
	}
	sum := filepath.Join(filepath.Dir(to), "go.sum")
	if err := cmp.Or(os.Mkdir(filepath.Dir(to), 0o700), write(to, f), copySum(filepath.Join(dir, "go.sum"), sum)); err != nil {
		return err
	}
	// This adds the requirements and checksums of those versions. If it fails, so does the build of a program, and tests
	// that build none are not affected.
	complete := []string{"list", "-mod=mod", "-modfile=" + to, "-e", "-deps", "-f={{/* loading is all */}}", "./..."}
	_, _ = gocmd.Runner{Dir: dir}.RunWith(ctx, []string{gocmd.InWorkspace("")}, complete...)
	return ctx.Err()
}
