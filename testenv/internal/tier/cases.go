package tier

import (
	"flag"
	"os"
	"reflect"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/core"
)

// founding are the scenario packages of which plain go test runs every case.
var founding = []string{"pulsarquota", "kafkatxn", "kafkametadata", "rocketmqpop"}

// mainAdapters has the adapter with which each suite runs all of its claims. Its other adapters repeat some of them.
var mainAdapters = map[string]string{
	"testenv/kafkatest": "franz-go", "testenv/pulsartest": "pulsar-client-go", "testenv/rocketmqtest": "rocketmq-clients",
}

const howToRun = "select it with -run, or run all cases with -run . or -tags harness"

// run is how a test binary was started.
type run struct {
	// pkg is the tested package's path within this module. It is empty for a user's package.
	pkg string
	// isShort is go test's -short.
	isShort bool
	// wantsAll says that the run has chosen its cases itself, or asks for all.
	wantsAll bool
}

// IsUsers reports whether the test is in another module than this one.
func IsUsers() bool { return ownPackage() == "" }

// OmitsCase returns why this run leaves out a case of one of this repository's scenario packages, or nothing.
func OmitsCase(name string) (reason string) { return currentRun().omitsCase(name) }

// OmitsClaim is like [OmitsCase], for a claim that one of this repository's suites tests with its own adapter.
func OmitsClaim(name string, hasFault bool) (reason string) {
	return currentRun().omitsClaim(name, hasFault)
}

func (r run) omitsCase(name string) string {
	switch {
	case r.pkg == "" || r.pkg == "testenv" || strings.HasPrefix(r.pkg, "testenv/"):
		return ""
	case r.isShort:
		return "it starts a broker, and go test has -short"
	case slices.Contains(founding, r.pkg) || strings.HasPrefix(r.pkg, "docs/"):
		return ""
	}
	return r.omitsUnlessCore(name)
}

func (r run) omitsClaim(name string, hasFault bool) string {
	switch adapter := mainAdapters[r.pkg]; {
	case adapter == "" || r.wantsAll:
		return ""
	case strings.Contains(name, "/"+adapter+"-"):
		return "it repeats a claim with another API of the client: " + howToRun
	case !hasFault:
		return ""
	}
	return r.omitsUnlessCore(name)
}

func (r run) omitsUnlessCore(name string) string {
	if r.wantsAll || core.Has(name) {
		return ""
	}
	return "it is not in the core: " + howToRun
}

func currentRun() run {
	underFaultgate := os.Getenv(scheduler.RunVariable) != ""
	selection := flag.Lookup("test.run")
	if selection == nil { // This is not a test binary.
		return run{}
	}
	return run{
		pkg:      ownPackage(),
		isShort:  testing.Short() && !underFaultgate,
		wantsAll: harness || underFaultgate || selection.Value.String() != "" || os.Getenv("BROKERFAULT_PROFILE") == "full",
	}
}

var ownPackage = sync.OnceValue(func() string {
	module := strings.TrimSuffix(reflect.TypeFor[run]().PkgPath(), "testenv/internal/tier")
	if info, ok := debug.ReadBuildInfo(); ok && strings.HasPrefix(info.Path, module) {
		return strings.TrimSuffix(strings.TrimPrefix(info.Path, module), ".test")
	}
	return ""
})
