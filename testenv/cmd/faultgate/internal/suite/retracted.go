package suite

import (
	"context"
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
	reason, err := outside.goCommandIn(ctx, env, "list", "-m", "-retracted", `-f={{join .Retracted "; "}}`, c.query())
	if reason != "" || err != nil {
		return reason, err
	}
	// The go command also prints nothing if it cannot find the latest release, which has the retractions.
	module, _, _ := strings.Cut(c.query(), "@")
	_, err = outside.goCommandIn(ctx, env, "list", "-m", "-retracted", module+"@latest")
	return "", err
}
