// Package buildcache keeps what a test binary has printed or written until its inputs change, so that go generate
// need not link the binary again. The test cache of the go command cannot do that, because it has to link a binary
// again whenever a generated file that the binary embeds has changed.
package buildcache

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/gomod/gocmd"
)

// Inputs knows what the packages of a module, and their tests, are built from.
type Inputs struct {
	// toolchain has the version and the settings of the go command, which include the build tags.
	toolchain string
	packages  map[string]listedPackage
	ignored   []string
}

type listedPackage struct {
	ImportPath, Dir                                                            string
	Deps                                                                       []string
	GoFiles, CgoFiles, CFiles, CXXFiles, HFiles, SFiles, SysoFiles, EmbedFiles []string
	// Module is nil in the standard library.
	Module *listedModule
}

const listedFields = "ImportPath,Dir,Deps,GoFiles,CgoFiles,CFiles,CXXFiles,HFiles,SFiles,SysoFiles,EmbedFiles,Module"

type listedModule struct {
	Path, Version, GoMod string
	Replace              *listedModule
}

// Load asks the go command about the module in dir. The ignored files, given by absolute paths, are not part of any key.
func Load(ctx context.Context, dir string, ignored []string) (*Inputs, error) {
	env := gocmd.Command(ctx, dir, nil, "env", "GOVERSION", "GOOS", "GOARCH", "GOFLAGS", "GOEXPERIMENT", "CGO_ENABLED")
	toolchain, err := gocmd.Output(env)
	if err != nil {
		return nil, err
	}
	text, err := gocmd.Output(gocmd.Command(ctx, dir, nil, "list", "-deps", "-test", "-json="+listedFields, "./..."))
	if err != nil {
		return nil, err
	}
	in := &Inputs{toolchain: toolchain, packages: map[string]listedPackage{}, ignored: ignored}
	for d := json.NewDecoder(strings.NewReader(text)); d.More(); {
		var p listedPackage
		if err := d.Decode(&p); err != nil {
			return nil, fmt.Errorf("read the output of go list: %w", err)
		}
		in.packages[p.ImportPath] = p
	}
	return in, nil
}

// Key returns a hash of the toolchain, and of a package with all that it imports. It reads the files at each call.
func (in *Inputs) Key(pkg string) (string, error) {
	return in.hash(pkg, append([]string{pkg}, in.packages[pkg].Deps...), "")
}

// TestKey is like [Inputs.Key] for the test binary of a package. It also covers the package's testdata directory.
func (in *Inputs) TestKey(pkg string) (string, error) {
	binary := pkg + ".test"
	return in.hash(binary, in.packages[binary].Deps, filepath.Join(in.packages[pkg].Dir, "testdata"))
}

// hash hashes the toolchain, packages and testdata. It omits the module's location, so that the checkouts of one
// machine share their keys.
func (in *Inputs) hash(name string, packages []string, testdata string) (string, error) {
	if _, found := in.packages[name]; !found {
		return "", fmt.Errorf("go list does not know %s", name)
	}
	h := sha256.New()
	_, _ = fmt.Fprintf(h, "%q %q\n", in.toolchain, name)
	for _, pkg := range packages {
		if err := in.hashPackage(h, in.packages[pkg]); err != nil {
			return "", err
		}
	}
	if testdata != "" {
		if err := in.hashTree(h, testdata); err != nil {
			return "", err
		}
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}

func (in *Inputs) hashPackage(h io.Writer, p listedPackage) error {
	m := p.Module
	if m == nil {
		return nil // The version of Go stands for the standard library.
	}
	_, _ = fmt.Fprintf(h, "package %q %q\n", p.ImportPath, m.Version)
	if m.Replace != nil {
		m = m.Replace
	}
	if m.Version != "" { // The files of a version never change.
		_, _ = fmt.Fprintf(h, "module %q %q\n", m.Path, m.Version)
		return nil
	}
	errs := []error{in.hashFile(h, "go.mod", m.GoMod)}
	for _, name := range slices.Concat(p.GoFiles, p.CgoFiles, p.CFiles, p.CXXFiles, p.HFiles, p.SFiles, p.SysoFiles, p.EmbedFiles) {
		errs = append(errs, in.hashFile(h, name, filepath.Join(p.Dir, name)))
	}
	return errors.Join(errs...)
}

func (in *Inputs) hashTree(h io.Writer, dir string) error {
	return filepath.WalkDir(dir, func(file string, entry fs.DirEntry, err error) error {
		switch {
		case file == dir && errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil || entry.IsDir():
			return err
		}
		return in.hashFile(h, strings.TrimPrefix(file, dir), file)
	})
}

func (in *Inputs) hashFile(h io.Writer, name, file string) error {
	if slices.Contains(in.ignored, file) {
		return nil
	}
	text, err := os.ReadFile(file)
	_, _ = fmt.Fprintf(h, "file %q %x\n", name, sha256.Sum256(text))
	return err
}
