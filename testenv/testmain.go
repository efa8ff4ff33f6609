package testenv

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
)

// processScheduler leases the clusters of this process. The supervisor stops idle ones when the process exits.
var processScheduler = scheduler.New(schedulerLimits)

// maxBrokers is the limit that SetBrokers has set, or zero.
var maxBrokers int

// unlimited is more than the number of tests in a package.
const unlimited = 1000

func schedulerLimits() scheduler.Limits {
	limits := scheduler.DefaultLimits()
	limits.Exclusive = 3
	limits.Dedicated = unlimited
	if maxBrokers > 0 {
		limits.Exclusive = maxBrokers
		limits.Dedicated = maxBrokers
		// SetBrokers lets all parallel tests begin together, so only a sequential test can still ask for an idle cluster.
		limits.IdleTime = 5 * time.Second
	} else if f := flag.Lookup("test.parallel"); f != nil {
		tests, _ := strconv.Atoi(f.Value.String())
		limits.Exclusive = max(limits.Exclusive, tests)
	}
	return limits
}

// SetBrokers sets how many of the package's parallel tests may each have a cluster to themselves at a time.
// It lifts the limit on all other parallel tests, such as those whose [Case] is Concurrent. Call it in
// TestMain, before m.Run, instead of [SetParallel]. The -parallel flag of go test overrides both limits.
func SetBrokers(tests int) {
	maxBrokers = cmp.Or(settings.Parallel(), tests)
	SetParallel(unlimited)
}

// SetParallel sets how many of the package's parallel tests run concurrently, unless go test has a
// -parallel flag. Call it in TestMain, before m.Run. The default is the number of CPUs, although
// scenarios mostly wait.
func SetParallel(tests int) {
	if settings.Parallel() > 0 {
		return
	}
	if err := flag.Set("test.parallel", strconv.Itoa(tests)); err != nil {
		panic("testenv.SetParallel: " + err.Error())
	}
}

// ProcessDir creates a directory that is removed when the test process exits or is killed. Use it for
// a client's process-wide files, such as its log. TestMain may call it.
func ProcessDir() (string, error) {
	if supervisor.Supported() != nil {
		return os.MkdirTemp("", "brokerfault-") // TestMain must continue, so that the cases can say why they do not run.
	}
	session, err := supervisor.Current()
	if err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp(session.Dir, "process-")
	if err != nil {
		return "", fmt.Errorf("make a directory of the test process: %w", err)
	}
	return dir, nil
}

// KafkaVersions returns the Kafka versions to test a claim on: the given ones and the default. If BROKERFAULT_KAFKA is
// set, it returns that version alone. If the setting names an image, the version is empty, as in KafkaSpec.
func KafkaVersions(these ...string) []string {
	settings.DisableCacheIfUntracked() // The versions may decide whether any case starts.

	s, _ := settings.FromEnvironment() // New reports invalid settings.
	if os.Getenv("BROKERFAULT_KAFKA") != "" {
		if settings.IsImage(s.Kafka) {
			return []string{""}
		}
		return []string{s.Kafka}
	}
	all := append([]string{s.Kafka}, these...)
	slices.Sort(all)
	return slices.Compact(all)
}
