package auto

import (
	"context"

	"github.com/shirou/gopsutil/v4/mem"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/container"
	"github.com/brokerfault/brokerfault/testenv/internal/system/cgroup"
)

// Capacity returns the CPUs and the bytes of memory that brokers can use with a value of
// BROKERFAULT_BACKEND. A cgroup or an engine in a VM has less than this machine. Unknown memory is unlimited.
func Capacity(ctx context.Context, backend string) (cpus int, memory uint64) {
	cpus, memory = cgroup.CPUs(), cgroup.Own().Memory
	if host, err := mem.VirtualMemoryWithContext(ctx); err == nil {
		memory = min(memory, host.Available)
	}
	if chosen, err := Resolve(ctx, backend); err != nil || chosen == Process {
		return cpus, memory
	}
	if engineCPUs, engineMemory, err := container.Capacity(ctx); err == nil && engineCPUs > 0 {
		return min(cpus, engineCPUs), min(memory, engineMemory)
	}
	return cpus, memory
}
