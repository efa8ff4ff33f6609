package suite

import (
	"slices"

	gomodule "golang.org/x/mod/module"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
)

// notClients are modules that have a broker in their path, but manage clusters or start them for tests.
const notClients = "github.com/aws/aws-sdk-go-v2,cloud.google.com,github.com/Azure/azure-sdk-for-go,github.com/alibabacloud-go," +
	"github.com/tencentcloud/tencentcloud-sdk-go,github.com/confluentinc/ccloud-sdk-go-v2,github.com/pulumi,github.com/testcontainers"

// IsBrokerClient reports whether the module is by its path a client of a broker, or a wrapper around one.
func IsBrokerClient(module string) bool {
	return !gomodule.MatchPrefixPatterns(notClients, module) && slices.ContainsFunc(Brokers, func(broker string) bool { return evidence.SpeaksTo(module, broker) })
}

// builtOn returns the broker clients that the packages of a module, or below a package, import: a wrapper behaves as
// the client below it does, so an upgrade of that one has to be judged as well.
func (src *source) builtOn(client string) []string {
	var next []string
	for path := range src.imported {
		// What is built on testenv are the tests, where the wrapper is one's own.
		if pins.Within(path, client) && src.built[path] == "" {
			next = append(next, path)
		}
	}
	seen := map[string]bool{}
	var found []string
	for len(next) > 0 {
		path := next[0]
		next = next[1:]
		if seen[path] {
			continue
		}
		seen[path] = true
		p := src.imported[path]
		next = append(next, p.Imports...)
		m := p.Module
		if m == nil || pins.Within(m.Path, client) {
			continue
		}
		if _, known := library.Of(m.Path); known || !p.isLocal() && IsBrokerClient(m.Path) {
			found = append(found, m.Path)
		}
	}
	slices.Sort(found)
	found = slices.Compact(found)
	return slices.DeleteFunc(slices.Clone(found), func(m string) bool { // a companion goes with its client
		return slices.ContainsFunc(found, func(other string) bool { return other != m && pins.Within(m, other) })
	})
}
