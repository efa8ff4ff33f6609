package gobuild

import (
	"context"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Releases returns a module's releases between good and bad, inclusive, oldest first. It takes them from given, or from
// the go command if given is empty. The arguments must have passed [CheckReleases].
func (m Module) Releases(ctx context.Context, module, good, bad string, given []string) ([]string, error) {
	if len(given) == 0 {
		text, err := m.Run(ctx, "list", "-mod=readonly", "-m", "-versions", "-f", `{{join .Versions " "}}`, module)
		if err != nil {
			return nil, fmt.Errorf("list the releases of %s (or name them with --versions): %w", module, err)
		}
		given = seq.Filter(strings.Fields(text), func(v string) bool { return semver.Prerelease(v) == "" && isBetween(v, good, bad) })
	}
	all := append([]string{good, bad}, given...)
	semver.Sort(all)
	return slices.Compact(all), nil
}

// isBetween reports whether a version lies between two others, inclusive, whichever of them is older.
func isBetween(version, a, b string) bool {
	return semver.Compare(version, a)*semver.Compare(version, b) <= 0
}

// Latest returns a module's latest release.
func (m Module) Latest(ctx context.Context, module string) (string, error) {
	text, err := m.Run(ctx, "list", "-mod=readonly", "-m", "-f", "{{.Version}}", module+"@latest")
	if err != nil {
		return "", fmt.Errorf("find the latest release of %s: %w", module, err)
	}
	return strings.TrimSpace(text), nil
}

// Download gets the modules that the tests need with these clients, and builds the tests.
func (m Module) Download(ctx context.Context, clients []ModuleVersion) error {
	selected, done, err := m.WithShipped(ctx, clients)
	if err != nil {
		return err
	}
	defer done()
	temp, removeTemp, err := m.BuildDir(ctx)
	if err != nil {
		return err
	}
	defer removeTemp()
	selected.Env = append(selected.Env, temp...)
	if _, err := m.RunWith(ctx, selected.Env, "mod", "download"); err != nil {
		return err
	}
	// Running none of the tests lets the go command keep the build and not link it again each time.
	build := append([]string{"test", "-vet=off", "-run=^$"}, m.Packages...)
	_, err = m.RunWith(ctx, selected.Env, build...)
	return err
}

// Retraction returns why a client's author has retracted its version, or "". A directory is never retracted.
func Retraction(ctx context.Context, c ModuleVersion) (string, error) {
	if _, version, _ := strings.Cut(c.query(), "@"); c.IsDirectory() || !semver.IsValid(version) {
		return "", nil
	}
	scratch, remove, err := supervisor.TempDir("", "faultgate-")
	if err != nil {
		return "", err
	}
	defer remove()
	outside := gocmd.Runner{Dir: scratch}
	env := gocmd.WithoutVendor()
	reason, err := retraction(ctx, outside, env, c)
	if err == nil {
		return reason, nil
	}
	// The module cache can stand in for the proxy. The cache may lack the latest release, so its result counts only if
	// it shows a retraction.
	if cache, errCache := outside.RunWith(ctx, env, "env", "GOMODCACHE"); errCache == nil {
		proxy := url.URL{Scheme: "file", Path: filepath.ToSlash(filepath.Join(cache, "cache", "download"))}
		reason, errCache = retraction(ctx, outside, append(env, "GOPROXY="+proxy.String()), c)
		if errCache == nil && reason != "" {
			return reason, nil
		}
	}
	return "", err
}

func retraction(ctx context.Context, outside gocmd.Runner, env []string, c ModuleVersion) (string, error) {
	reason, err := outside.RunWith(ctx, env, "list", "-m", "-retracted", `-f={{join .Retracted "; "}}`, c.query())
	if reason != "" || err != nil {
		return reason, err
	}
	// The go command also prints nothing if it cannot find the latest release, which has the retractions.
	module, _, _ := strings.Cut(c.query(), "@")
	_, err = outside.RunWith(ctx, env, "list", "-m", "-retracted", module+"@latest")
	return "", err
}

// CheckReleases rejects invalid module versions, equal good and bad versions, and versions outside that range.
func CheckReleases(good, bad string, among []string) error {
	for _, v := range append([]string{good, bad}, among...) {
		if !semver.IsValid(v) {
			return fmt.Errorf("%q is not a version of a module, such as v1.2.3", v)
		}
	}
	if semver.Compare(good, bad) == 0 {
		return fmt.Errorf("--good %s and --bad %s are the same release: bisect needs two different ones", good, bad)
	}
	for _, v := range among {
		if !isBetween(v, good, bad) {
			return fmt.Errorf("--versions %s is not between --good %s and --bad %s", v, good, bad)
		}
	}
	return nil
}
