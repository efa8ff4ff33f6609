package gobuild

import (
	"cmp"
	"context"
	"path/filepath"
	"regexp"
	"slices"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
)

// afterSplit has a release of a module that no longer contains the packages that have moved into nested modules. It is
// an early one, because the requirement can raise other modules of the service. For other modules, the latest is used.
var afterSplit = map[string]string{"google.golang.org/genproto": "v0.0.0-20230530153820-e85fd2cbaebc"}

// ambiguousImport matches the go command's error for a package that two modules contain, and captures their paths and
// versions.
var ambiguousImport = regexp.MustCompile(`ambiguous import: found package \S+ in multiple modules:\n\s+(\S+) (\S+) .*\n\s+(\S+) (\S+) `)

// moduleSplit is a module that still contains a package of a module that was later split from it.
type moduleSplit struct{ whole, part ModuleVersion }

// splitsIn returns the splits that errors of the go command report.
func splitsIn(errors string) (all []moduleSplit) {
	for _, m := range ambiguousImport.FindAllStringSubmatch(errors, -1) {
		s := moduleSplit{ModuleVersion{Module: m[1], Version: m[2]}, ModuleVersion{Module: m[3], Version: m[4]}}
		if len(s.whole.Module) > len(s.part.Module) {
			s.whole, s.part = s.part, s.whole
		}
		all = append(all, s)
	}
	return all
}

// remedy returns the argument of go get that ends the ambiguity.
func (s moduleSplit) remedy() string {
	return s.whole.Module + "@" + cmp.Or(afterSplit[s.whole.Module], "latest")
}

// Complete adds the requirements and checksums that the tests need to the go.mod and go.sum in the module's directory.
// Packages that cannot be loaded are no error. It does nothing in a workspace, where requirements affect the service.
func (m Module) Complete(ctx context.Context) error {
	if work, err := m.Workspace(); work != "" || err != nil {
		return err
	}
	quiet := gocmd.Runner{Dir: m.Dir}
	// go mod tidy loads more packages than the tests import, so a known split is resolved even if the tests avoid it.
	for module, least := range afterSplit {
		selected, _ := quiet.Run(ctx, "list", "-mod=mod", "-m", "-f={{.Version}}", module) // It fails without a requirement.
		if selected != "" && semver.Compare(selected, least) < 0 {
			if _, err := m.Run(ctx, "get", module+"@"+least); err != nil {
				return err
			}
		}
	}
	return m.complete(ctx, filepath.Join(m.Dir, "go.mod"))
}

// complete adds what the tests need to any go.mod of the module. The service may require a module in a version from
// before its split, while brokerfault requires the nested modules that were split from it. complete then upgrades the
// old module, unless the go.mod replaces it.
func (m Module) complete(ctx context.Context, gomod string) error {
	f, err := parse(gomod)
	if err != nil {
		return err
	}
	load := slices.Concat([]string{"list", "-mod=mod", "-modfile=" + gomod, "-e", "-deps", "-test", "-f={{with .Error}}{{.Err}}{{end}}"},
		m.Packages)
	var tried []string
	canRaise := func(one moduleSplit) bool {
		isReplaced := slices.ContainsFunc(f.Replace, func(r *modfile.Replace) bool { return r.Old.Path == one.whole.Module })
		return !isReplaced && !slices.Contains(tried, one.whole.Module)
	}
	for {
		failures, err := m.Run(ctx, load...)
		splits := splitsIn(failures)
		i := slices.IndexFunc(splits, canRaise)
		if err != nil || i < 0 {
			return err
		}
		tried = append(tried, splits[i].whole.Module)
		// The output would read as a change of the user's module. If this fails, the build reports the ambiguity.
		quiet := gocmd.Runner{Dir: m.Dir}
		_, _ = quiet.Run(ctx, "get", "-modfile="+gomod, splits[i].remedy())
	}
}
