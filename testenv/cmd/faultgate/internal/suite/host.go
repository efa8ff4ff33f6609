package suite

import (
	"context"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/auto"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/hosted"
)

type hostKey struct{}

// ShareClusters returns a context in which all runs of suites reuse each other's clusters, and the function that ends them.
func ShareClusters(ctx context.Context) (_ context.Context, end func() error) {
	var host *hosted.Host
	var once sync.Once
	socket := func() string {
		// Without a host, as when TMPDIR is too long for a socket, each test binary has its own clusters.
		once.Do(func() { host, _ = hosted.Listen(ctx, auto.New) })
		if host == nil {
			return ""
		}
		return host.Socket()
	}
	return context.WithValue(ctx, hostKey{}, socket), func() error {
		if once.Do(func() {}); host == nil {
			return nil
		}
		return host.Close()
	}
}

// hostSetting tells the tests where to borrow clusters.
func hostSetting(ctx context.Context) string {
	if socket, ok := ctx.Value(hostKey{}).(func() string); ok {
		return hosted.Variable + "=" + socket()
	}
	return hosted.Variable + "="
}
