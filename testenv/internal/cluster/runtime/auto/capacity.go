package auto

import (
	"context"
	"math"
	"runtime"

	"github.com/shirou/gopsutil/v4/mem"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/container"
)

// Capacity returns the CPUs and the bytes of memory that brokers can use with a value of
// BROKERFAULT_BACKEND. An engine in a VM has less than this machine. Unknown memory is unlimited.
func Capacity(ctx context.Context, backend string) (cpus int, memory uint64) {
	cpus, memory = runtime.NumCPU(), math.MaxInt64
	if host, err := mem.VirtualMemoryWithContext(ctx); err == nil {
		memory = host.Available
	}
	if backend == Process {
		return cpus, memory
	}
	if engineCPUs, engineMemory, err := container.Capacity(ctx); err == nil && engineCPUs > 0 {
		return min(cpus, engineCPUs), min(memory, engineMemory)
	}
	return cpus, memory
}
