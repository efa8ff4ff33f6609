package suite

import (
	"context"
	"os"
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
	outside, env := &Suite{Dir: scratch}, []string{"GOFLAGS=" + strings.ReplaceAll(os.Getenv("GOFLAGS"), "-mod=vendor", "")}
	return outside.goCommandIn(ctx, env, "list", "-m", "-retracted", `-f={{join .Retracted "; "}}`, c.query())
}
