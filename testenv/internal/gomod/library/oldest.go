package library

// Oldest has the oldest supported release of each module that brokerfault imports, and that a tests module pins with a
// client. .ci/compat reads this table, and builds brokerfault with these releases. The exception is pulsar-client-go,
// which no package of the harness imports: its entry is the oldest release that is tested.
var Oldest = map[string]string{
	"github.com/twmb/franz-go":           "v1.7.0",
	"github.com/twmb/franz-go/pkg/kmsg":  "v1.2.0",
	"github.com/apache/pulsar-client-go": "v0.9.0",
	"google.golang.org/grpc":             "v1.48.0",
}
