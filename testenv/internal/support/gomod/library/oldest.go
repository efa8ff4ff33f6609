package library

import "maps"

// oldestImported has the oldest supported release of each module that brokerfault imports, and that a tests module pins
// with a client. .ci/types reads this table, and checks brokerfault with these releases.
var oldestImported = map[string]string{
	"github.com/twmb/franz-go":          "v1.7.0",
	"github.com/twmb/franz-go/pkg/kmsg": "v1.2.0",
	"google.golang.org/grpc":            "v1.48.0",
}

// Oldest has the oldest supported releases by module. Besides the modules that brokerfault imports, it has the oldest
// release of pulsar-client-go with which a service is tested.
var Oldest = func() map[string]string {
	all := maps.Clone(oldestImported)
	all["github.com/apache/pulsar-client-go"] = "v0.9.0"
	return all
}()
