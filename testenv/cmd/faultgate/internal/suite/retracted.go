package suite

import (
	"context"
	"net/url"
	"path/filepath"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
)

// Retraction returns why a client's author has retracted its version, or "". A directory is never retracted.
func Retraction(ctx context.Context, c Client) (string, error) {
	if _, version, _ := strings.Cut(c.query(), "@"); c.isDirectory() || !semver.IsValid(version) {
		return "", nil
	}
	scratch, remove, err := supervisor.TempDir("", "faultgate-")
	if err != nil {
		return "", err
	}
	defer remove()
	outside, env := &Suite{Dir: scratch}, withoutVendor()
	reason, err := outside.retraction(ctx, env, c)
	if err == nil {
		return reason, nil
	}
	// The module cache can stand in for the proxy. It may lack the latest release, so only a retraction counts.
	if cache, errCache := outside.goCommandIn(ctx, env, "env", "GOMODCACHE"); errCache == nil {
		proxy := url.URL{Scheme: "file", Path: filepath.ToSlash(filepath.Join(cache, "cache", "download"))}
		if reason, errCache = outside.retraction(ctx, append(env, "GOPROXY="+proxy.String()), c); errCache == nil && reason != "" {
			return reason, nil
		}
	}
	return "", err
}

func (s *Suite) retraction(ctx context.Context, env []string, c Client) (string, error) {
	reason, err := s.goCommandIn(ctx, env, "list", "-m", "-retracted", `-f={{join .Retracted "; "}}`, c.query())
	if reason != "" || err != nil {
		return reason, err
	}
	// The go command also prints nothing if it cannot find the latest release, which has the retractions.
	module, _, _ := strings.Cut(c.query(), "@")
	_, err = s.goCommandIn(ctx, env, "list", "-m", "-retracted", module+"@latest")
	return "", err
}
