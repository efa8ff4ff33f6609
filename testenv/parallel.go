package testenv

import (
	"cmp"
	"flag"
	"runtime"
	"strconv"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
)

const (
	// testsPerCPU replaces go test's default of one. A case mostly waits, and the scheduler holds back those for which
	// the machine has no room.
	testsPerCPU = 16
	// clustersPerCPU limits the clusters that are not shared. A case that restarts its broker keeps a CPU busy for about
	// half of its time.
	clustersPerCPU = 2
	// standstill is longer than most cases last, so it rarely adds a cluster unless the tests that have one are paused.
	standstill = 20 * time.Second
	// unlimited is more than the number of tests in a package.
	unlimited = 1000
)

// processScheduler leases the clusters of this process. The supervisor stops idle ones when the process exits.
var processScheduler = scheduler.New(schedulerLimits)

// maxTests and maxBrokers are the limits that SetParallel and SetBrokers have set, or zero.
var maxTests, maxBrokers int

// setDefaultParallel changes the value of -parallel, without marking the flag as one that the command line has. Package
// testing reads it before the first test begins, so no call in a test could raise it.
func setDefaultParallel(tests int) {
	isGiven := settings.Parallel() > 0
	isFuzzing := flag.Lookup("test.fuzz").Value.String() != "" // The flag is then also the number of fuzzing processes.
	if isGiven || isFuzzing {
		return
	}
	if err := flag.Lookup("test.parallel").Value.Set(strconv.Itoa(tests)); err != nil {
		panic("testenv: " + err.Error())
	}
}

func schedulerLimits() scheduler.Limits {
	limits := scheduler.DefaultLimits()
	tests := cmp.Or(settings.Parallel(), maxTests)
	switch {
	case maxBrokers > 0:
		limits.Exclusive = maxBrokers
		limits.Dedicated = maxBrokers
		// SetBrokers lets all parallel tests begin together, so only a sequential test can still ask for an idle cluster.
		limits.IdleTime = 5 * time.Second
	case tests > 0:
		limits.Exclusive = max(3, tests)
		limits.Dedicated = unlimited
	default:
		limits.Copies = clustersPerCPU * limits.CPUs
		limits.Exclusive = limits.Copies
		limits.Dedicated = limits.Copies
		limits.Standstill = standstill
	}
	return limits
}

// RunTogether lets 16 of the package's parallel tests run concurrently for each CPU, in place of go test's default of one,
// because cases mostly wait. Two for each CPU may have a cluster to themselves. The -parallel flag of go test overrides both
// limits, and fuzzing keeps go test's default. Call it in TestMain, before m.Run:
//
//	func TestMain(m *testing.M) {
//		testenv.RunTogether()
//		m.Run()
//	}
func RunTogether() { setDefaultParallel(testsPerCPU * runtime.GOMAXPROCS(0)) }

// SetBrokers sets how many of the package's parallel tests may each have a cluster to themselves at a time. The default
// is two for each CPU. It lifts the limit on all other parallel tests, such as those whose [Case] is Concurrent. Call it
// in TestMain, before m.Run, instead of [SetParallel]. The -parallel flag of go test overrides both limits.
func SetBrokers(tests int) {
	maxBrokers = cmp.Or(settings.Parallel(), tests)
	SetParallel(unlimited)
}

// SetParallel sets how many of the package's parallel tests run concurrently, unless go test has a -parallel flag. Call
// it in TestMain, before m.Run. Unlike with [RunTogether], each of those tests may have a cluster to itself.
func SetParallel(tests int) {
	maxTests = tests
	setDefaultParallel(tests)
}
