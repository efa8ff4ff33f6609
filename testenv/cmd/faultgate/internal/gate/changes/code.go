package changes

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/buildlist"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// findChangedFiles sets sc.differs, sc.files and sc.code. A test can build, run or read any file of the repository, so every
// file counts unless it is a document.
func (sc *Scope) findChangedFiles(ctx context.Context) (err error) {
	switch {
	case !sc.OwnCode:
		return nil
	case sc.isAnotherCheckout():
		sc.differs = true
		sc.code = true
		return nil
	case !sc.ComparesFiles():
		sc.differs = !sc.Base.HasSameGoMod(sc.Head)
		sc.Note("only versions are compared; name a git revision as --base to compare your own code too")
		return nil
	}
	// Most untracked files other than Go files are reports and logs. They must not make an upgrade look like a change of
	// code, so they count only if nothing else has changed.
	for _, list := range []func(context.Context, *buildlist.Module, *buildlist.Module) ([]string, error){
		buildlist.ChangedFiles, buildlist.UntrackedFiles,
	} {
		if sc.files, err = list(ctx, sc.Base, sc.Head); err != nil {
			return err
		}
		if sc.files, err = sc.withoutDocuments(ctx, sc.files); err != nil || len(sc.files) > 0 {
			break
		}
	}
	code := sc.codeFiles()
	sc.code = len(code) > 0 || sc.Base.IsNew
	sc.differs = len(sc.files) > 0 || sc.Base.IsNew
	if len(code) > 0 && !sc.Base.IsNew {
		sc.Note("the code under test changed: " + andMore(filepath.Base(code[0]), len(code)-1))
	}
	return err
}

func (sc *Scope) isAnotherCheckout() bool {
	return sc.Base.Commit == "" && sc.Base.InPlace() && sc.Base.Dir() != sc.Head.Dir() && sc.Base.Path() == sc.Head.Path()
}

// ComparesFiles reports whether git says which files of the user's differ between the sides.
func (sc *Scope) ComparesFiles() bool {
	return sc.OwnCode && (sc.Base.Commit != "" || sc.Head.Commit != "")
}

// baseHasOwnSource reports whether the base runs in its own copy of the user's source, and so with its own module files.
func (sc *Scope) baseHasOwnSource() bool { return sc.code || len(sc.files) > 0 }

// codeFiles returns the changed files that do more than select versions.
func (sc *Scope) codeFiles() []string {
	return slices.DeleteFunc(slices.Clone(sc.files), func(file string) bool {
		isModuleFile := slices.Contains([]string{"go.mod", "go.sum", "go.work", "go.work.sum"}, filepath.Base(file))
		return isModuleFile || slices.Contains(sc.directoriesOf(file), "vendor")
	})
}

// directoriesOf returns the names of the directories between the top of the repository and a changed file.
func (sc *Scope) directoriesOf(file string) []string {
	rel, _ := filepath.Rel(buildlist.Repository(sc.Base, sc.Head), filepath.Dir(file)) // Both paths are absolute.
	return strings.Split(filepath.ToSlash(rel), "/")
}

func andMore(first string, more int) string {
	if more == 0 {
		return first
	}
	return fmt.Sprintf("%s and %d more", first, more)
}

// isTestFile reports whether a file belongs only to the tests or to git and CI, so that no service is built from it.
func (sc *Scope) isTestFile(file string) bool {
	if sc.serviceDirs != nil && pins.Within(file, sc.Head.Dir()) {
		isNestedService := func(dir string) bool { return pins.Within(dir, sc.Head.Dir()) && pins.Within(file, dir) }
		return !slices.ContainsFunc(sc.serviceDirs, isNestedService)
	}
	names := append(sc.directoriesOf(file), filepath.Base(file))
	isOfTests := func(name string) bool { return name == "testdata" || strings.HasPrefix(name, ".git") }
	return strings.HasSuffix(file, "_test.go") || slices.ContainsFunc(names, isOfTests)
}

// baseDir returns the base's copy of the current directory, or "" if the base's commit lacks that directory.
func (sc *Scope) baseDir(ctx context.Context) (string, error) {
	here, err := filepath.Abs(".")
	if err != nil {
		return "", err
	}
	here = sc.Base.Counterpart(sc.Head, here)
	dir, err := sc.Base.Export(ctx, here)
	if err != nil || sc.Base.Commit != "" && dir == here {
		return "", err
	}
	if !sc.code { // The same code generates the same files.
		err = sc.Base.CopyIgnoredCode(ctx)
	}
	return dir, err
}

// changesOnlyTests reports whether the change has nothing that is shipped: no code, and no version of a broker or of
// any module of a service.
func (sc *Scope) changesOnlyTests() bool {
	return len(sc.files) > 0 && seq.All(sc.files, sc.isTestFile) && sc.HasSameVersions()
}
