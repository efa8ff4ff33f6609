package servicetest_test

import (
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/servicetest"
)

// In a test, t is the parameter of the test function.
var t *testing.T

// The program reads a topic, and prints what it has read. Without Claims, all of them run.
func ExampleTest() {
	servicetest.Test(t, servicetest.Service{
		Broker: "kafka", In: "orders", Out: "stdout", Group: "billing",
		Command: []string{"./forward", "-brokers={brokers}", "-in={in}", "-group={group}"},
		Claims:  []string{"outage"}, Outage: 10 * time.Second,
	})
}

// An example needs a testing.T and a broker, so go test does not run it by itself.
func TestExamplePasses(outer *testing.T) {
	tier.Harness(outer)
	dir := outer.TempDir()
	out, err := exec.CommandContext(outer.Context(), "go", "build", "-ldflags=-w", "-o", dir, "./testdata/forward").CombinedOutput()
	require.NoError(outer, err, "%s", out)
	outer.Chdir(dir)
	tier.RunExamples(outer, &t, ExampleTest)
}
