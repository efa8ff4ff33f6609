package testenv

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/auto"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/system/cgroup"
)

// engineCPUs returns the CPUs of the container engine, which may run in a smaller virtual machine.
var engineCPUs = sync.OnceValue(func() int {
	cpus, _ := auto.Capacity(context.Background(), auto.Container)
	return cpus
})

// starts returns the turnstile of all test processes of this user. It admits one start for every two CPUs.
func starts(runtime string) (scheduler.Turnstile, error) {
	session, err := supervisor.Current()
	if err != nil {
		return scheduler.Turnstile{}, err
	}
	cpus := cgroup.CPUs()
	if runtime != auto.Process {
		cpus = engineCPUs()
	}
	return scheduler.Turnstile{Dir: session.TurnsDir(), Places: max(1, cpus/2), Run: strconv.Itoa(runID())}, nil
}

// runID returns the process ID of the faultgate or go test that this test binary belongs to.
func runID() int {
	if pid, err := strconv.Atoi(os.Getenv(scheduler.RunVariable)); err == nil {
		return pid
	}
	return os.Getppid()
}

// awaitTurn waits until the cluster may start. The returned function ends the turn.
func (b *Broker) awaitTurn(ctx context.Context, among scheduler.Turnstile) (leave func(), err error) {
	e := b.env
	e.t.Helper()
	defer e.timePhase(queueing)()
	ctx, cancel := context.WithTimeout(ctx, placeLimit)
	defer cancel()
	meter := scheduler.NewMeter()
	return among.Admit(ctx, scheduler.Start{
		Who: fmt.Sprintf("%s: %s %s", cmp.Or(e.c.Name, e.t.Name()), b.name, b.plan.version),
		Demand: func() (float64, bool) {
			pids := b.pids()
			demand, err := meter.Measure(pids)
			return demand.CPUs(), err == nil && len(pids) > 0 && b.state.launching.Load() == 0
		},
		Blocked: func(other scheduler.Turn) {
			e.t.Helper()
			e.attr("waits_for", "a cluster to start ("+other.Who+")")
			e.say("broker", "waits for another test on this machine (%s, starting for %v)", other.Who, time.Since(other.Since).Round(time.Second))
		},
		Stalled: func() { e.timeline.Add("broker", "%s is slow to start, so other clusters may start", b.name) },
	})
}
