package comparison

import (
	"context"
	"runtime"
	"slices"
	"time"

	"github.com/shirou/gopsutil/v4/cpu"
)

const (
	// The CPUs are sampled every sampleEvery. They count as idle if at least idleShare of them was in the last
	// idleSamples, all of which were taken after the latest job began: its load takes seconds to show.
	sampleEvery = time.Second
	idleSamples = 5
	idleShare   = 0.3
)

// cpuGauge reports whether the machine has CPU time left.
type cpuGauge struct {
	// count is how many CPUs the comparison may use.
	count int
	// busy returns for how many seconds the machine's CPUs have been busy in all. Zero means that this is unknown.
	busy func() float64
	// samples has the latest values of busy.
	samples []float64
}

// newCPUGauge counts the load of the whole machine, which includes the brokers in containers. Under a CPU quota, the
// load of its other users therefore keeps the comparison at its width.
func newCPUGauge(ctx context.Context) *cpuGauge {
	return &cpuGauge{count: runtime.GOMAXPROCS(0), busy: func() float64 {
		times, err := cpu.TimesWithContext(ctx, false)
		if err != nil || len(times) == 0 {
			return 0
		}
		t := times[0]
		return t.User + t.Nice + t.System + t.Irq + t.Softirq + t.Steal
	}}
}

func (g *cpuGauge) sample() {
	g.samples = append(g.samples[max(0, len(g.samples)-idleSamples):], g.busy())
}

func (g *cpuGauge) reset() { g.samples = nil }

func (g *cpuGauge) areIdle() bool {
	if len(g.samples) <= idleSamples || slices.Contains(g.samples, 0) {
		return false
	}
	used := (g.samples[idleSamples] - g.samples[0]) / (idleSamples * sampleEvery).Seconds()
	return used <= (1-idleShare)*float64(g.count)
}
