package repo

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/modfile"
	gomodule "golang.org/x/mod/module"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

// Harness is a revision of brokerfault, as a tests module names it.
type Harness struct {
	pins.Source
	// Commit is the pseudo-version of the commit of Source.Dir. It is empty for other sources, and if the directory is not
	// the top of a git repository.
	Commit string
	// Remote is the URL of a remote that has Commit, without credentials. It is empty if none is known.
	Remote string
	// NotFetched says why the source is a directory.
	NotFetched error
}

// fetchLimit is how long the go command may take to download brokerfault from one remote.
const fetchLimit = 3 * time.Minute

// HarnessIn returns the revision of the brokerfault in dir, which is absolute. For a clone, it prefers a remote from which
// the go command can download the clone's commit.
func HarnessIn(ctx context.Context, dir string) (Harness, error) {
	if text, err := os.ReadFile(filepath.Join(dir, "go.mod")); err != nil || modfile.ModulePath(text) != pins.Harness {
		return Harness{}, fmt.Errorf("%s is not a clone of brokerfault: it has no go.mod of %s", dir, pins.Harness)
	}
	if version := Release(dir); version != "" {
		module, err := cachedModule(ctx, dir)
		return Harness{Source: pins.Release(pins.Harness, module, version)}, err
	}
	h := Harness{Dir: dir, Commit: pseudoVersion(ctx, dir)}
	if h.Commit == "" {
		h.NotFetched = errors.New("the directory is not a git repository")
		return h, nil
	}
	remotes := remotesWithHead(ctx, dir)
	if len(remotes) == 0 {
		h.NotFetched = errors.New("its commit is on none of its remotes")
		return h, nil
	}
	h.Remote = withoutCredentials(remotes[0])
	commit := Revision(dir)
	if strings.HasSuffix(commit, Uncommitted) {
		h.NotFetched = errors.New("it has changes that are not committed")
		return h, nil
	}
	for _, remote := range remotes {
		module := moduleAt(remote)
		if module == "" || hasConfiguredAlias(ctx, remote) {
			continue
		}
		fetched, err := FetchHarness(ctx, module, commit)
		if err == nil {
			return fetched, nil
		}
		h.NotFetched = errors.Join(h.NotFetched, err)
	}
	if h.NotFetched == nil {
		h.NotFetched = fmt.Errorf("its remote %s has no module path: it is a directory, or has an SSH alias or an HTTP port", h.Remote)
	}
	return h, ctx.Err()
}

// FetchHarness downloads a revision of brokerfault or of a fork. The revision is a version, a branch, a commit or "latest".
func FetchHarness(ctx context.Context, module, revision string) (Harness, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchLimit)
	defer cancel()
	// Run outside the user's module, whose replace directives would apply.
	outside := gocmd.Runner{Dir: os.TempDir()}
	env := []string{gocmd.InWorkspace("")}
	version, err := outside.RunWith(ctx, env, "list", "-m", "-f={{.Version}}", "--", module+"@"+revision)
	if err == nil {
		_, err = outside.RunWith(ctx, env, "mod", "download", "--", module+"@"+version)
	}
	return Harness{Source: pins.Release(pins.Harness, module, version)}, err
}

// cachedModule returns the path of the module whose directory in the module cache is dir.
func cachedModule(ctx context.Context, dir string) (string, error) {
	cache, err := gocmd.Output(gocmd.Command(ctx, os.TempDir(), nil, "env", "GOMODCACHE"))
	if err != nil {
		return "", err
	}
	below, isBelow := strings.CutPrefix(dir, cache+string(filepath.Separator))
	if !isBelow { // The command was built with another module cache.
		return pins.Harness, nil
	}
	escaped, _, _ := strings.Cut(filepath.ToSlash(below), "@")
	return gomodule.UnescapePath(escaped)
}

// pseudoVersion returns a version that names the current commit, or "" if dir is not the top of a repository.
func pseudoVersion(ctx context.Context, dir string) string {
	if prefix, err := git(ctx, dir, "rev-parse", "--show-prefix"); err != nil || prefix != "" {
		return ""
	}
	line, _ := git(ctx, dir, "log", "-1", "--no-show-signature", "--abbrev=12", "--format=%h %ct")
	hash, date, _ := strings.Cut(line, " ")
	seconds, err := strconv.ParseInt(date, 10, 64)
	if err != nil {
		return ""
	}
	return gomodule.PseudoVersion("v0", "", time.Unix(seconds, 0), hash)
}

// remotesWithHead returns the URLs of the remotes that had the current commit when they were last fetched, beginning with
// origin. Tags do not belong to one remote, so a tagged commit may be on any.
func remotesWithHead(ctx context.Context, dir string) (urls []string) {
	listed, _ := git(ctx, dir, "remote")
	names := strings.Fields(listed)
	if i := slices.Index(names, "origin"); i > 0 {
		names[0], names[i] = names[i], names[0]
	}
	for _, name := range names {
		if refs, _ := git(ctx, dir, "for-each-ref", "--count=1", "--contains=HEAD", "refs/remotes/"+name, "refs/tags"); refs == "" {
			continue
		}
		remote, _ := git(ctx, dir, "config", "--get", "remote."+name+".url")
		if moduleAt(remote) == "" { // It may be an alias that insteadOf expands.
			remote, _ = git(ctx, dir, "ls-remote", "--get-url", "--", remote)
		}
		if remote != "" {
			urls = append(urls, remote)
		}
	}
	return urls
}

func parseRemote(remote string) (*url.URL, error) {
	if host, path, isShort := strings.Cut(remote, ":"); isShort && !strings.HasPrefix(path, "//") {
		remote = "ssh://" + host + "/" + path
	}
	return url.Parse(remote)
}

// aliasEnding matches a host such as github.com-work, whose last part is no top-level domain.
var aliasEnding = regexp.MustCompile(`\.[a-z]+[-_][^.]*$`)

// hasConfiguredAlias reports whether a remote's host looks real, but stands for another one in the user's configuration of
// SSH, as work.github.com may. A host that is only reached by another route, such as ssh.github.com, is no alias.
func hasConfiguredAlias(ctx context.Context, remote string) bool {
	u, err := parseRemote(remote)
	if err != nil || u.Scheme != "ssh" {
		return false
	}
	host := strings.ToLower(u.Hostname())
	out, _ := exec.CommandContext(ctx, "ssh", "-G", "--", host).Output() // It only prints the configuration.
	for line := range strings.Lines(string(out)) {
		if actual, found := strings.CutPrefix(strings.TrimSpace(line), "hostname "); found {
			isPublic := slices.Contains([]string{"github.com", "gitlab.com", "bitbucket.org"}, actual)
			return actual != host && (isPublic || strings.Contains(host, actual))
		}
	}
	return false
}

// moduleAt returns the module path under which the go command finds the repository with a URL, or "" if there is none.
func moduleAt(remote string) string {
	u, err := parseRemote(remote)
	// A module path has no port. A server with a port for SSH usually has the repository on HTTPS too.
	if err != nil || u.Scheme != "ssh" && u.Port() != "" {
		return ""
	}
	host := strings.ToLower(u.Hostname())
	if aliasEnding.MatchString(host) && !strings.Contains(host, ".xn--") {
		return ""
	}
	module := host + "/" + strings.TrimSuffix(strings.Trim(u.Path, "/"), ".git")
	// With the suffix .git, the go command needs no go-import meta tag from the server.
	if host != "github.com" && host != "bitbucket.org" {
		module += ".git"
	}
	if gomodule.CheckPath(module) != nil {
		return ""
	}
	return module
}

// withoutCredentials removes the user, the password and the query from a remote's URL. SSH keeps its user, which is no
// secret.
func withoutCredentials(remote string) string {
	if !strings.Contains(remote, "://") {
		return remote
	}
	// A query may contain an '@', and the password of an invalid URL a '?'.
	if _, err := url.Parse(remote); err == nil {
		remote = withoutQuery(remote)
	}
	return withoutQuery(withoutUser(remote))
}

func withoutQuery(remote string) string {
	if i := strings.IndexAny(remote, "?#"); i >= 0 {
		return remote[:i]
	}
	return remote
}

func withoutUser(remote string) string {
	scheme, rest, isURL := strings.Cut(remote, "://")
	user, location, hasUser := strings.CutLast(rest, "@")
	if !isURL || !hasUser || scheme == "ssh" && !strings.Contains(user, ":") {
		return remote
	}
	return scheme + "://" + location
}
