package suite

import (
	"slices"

	gomodule "golang.org/x/mod/module"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// notClients are modules that have a broker in their path, but only manage clusters or start them for tests.
const notClients = "github.com/aws/aws-sdk-go-v2,cloud.google.com,github.com/Azure/azure-sdk-for-go,github.com/alibabacloud-go," +
	"github.com/tencentcloud/tencentcloud-sdk-go,github.com/confluentinc/ccloud-sdk-go-v2,github.com/pulumi,github.com/testcontainers"

// IsBrokerClient reports whether a module's path suggests a broker client or a wrapper of one.
func IsBrokerClient(module string) bool {
	return !gomodule.MatchPrefixPatterns(notClients, module) && slices.ContainsFunc(Brokers, func(broker string) bool { return evidence.SpeaksTo(module, broker) })
}

// builtOn returns the broker clients that the packages at or below a path import. A wrapper's behavior depends on these
// clients, so their upgrades must be tested too.
func (src *source) builtOn(client string) []string {
	var found []string
	for _, p := range src.packagesBelow(client) {
		if _, known := library.Of(p.Module.Path); known || !p.isLocal() && IsBrokerClient(p.Module.Path) {
			found = append(found, p.Module.Path)
		}
	}
	return withoutCompanions(seq.Set(found))
}

// withoutCompanions removes each module whose path is below another in the list, as kadm is below franz-go.
func withoutCompanions(modules []string) []string {
	return slices.DeleteFunc(slices.Clone(modules), func(m string) bool {
		return slices.ContainsFunc(modules, func(other string) bool { return other != m && pins.Within(m, other) })
	})
}

func (src *source) modulesBelow(client string) []string {
	return seq.Set(seq.Map(src.packagesBelow(client), func(p listedPackage) string { return p.Module.Path }))
}

// packagesBelow returns the packages of other modules that a client imports, directly or not.
func (src *source) packagesBelow(client string) (found []listedPackage) {
	var own []string
	for path := range src.imported {
		// If the wrapper is the user's own code, the packages that import testenv are its tests.
		if pins.Within(path, client) && src.built[path] == "" {
			own = append(own, path)
		}
	}
	for _, path := range reachable(own, func(path string) []string { return src.imported[path].Imports }) {
		p := src.imported[path]
		if p.Module.Path != "" && !pins.Within(p.Module.Path, client) {
			found = append(found, p)
		}
	}
	return found
}
