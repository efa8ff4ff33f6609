package scheduler

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/system/platform"
)

// Meter measures the CPU demand of processes between two calls of Measure.
type Meter struct {
	since time.Time
	spent map[string]Demand // in seconds, by each thread, named by its file
}

// Demand is how many CPUs processes have used, and how many they have waited for, on average.
type Demand struct{ Used, Awaited float64 }

// CPUs returns how many CPUs the processes would have used on an idle machine, at most.
func (d Demand) CPUs() float64 { return d.Used + d.Awaited }

// Starved reports whether the processes have work, and get only a small share of the CPU time that they ask for.
func (d Demand) Starved() bool { return d.Awaited > 1 && d.Awaited > 4*d.Used }

// NewMeter begins a measurement. The processes must not have started yet.
func NewMeter() *Meter { return &Meter{since: time.Now()} }

// Measure returns the demand of these processes and their descendants since the last call. A process that has
// exited counts as zero. The error is errors.ErrUnsupported on kernels without these counters, which is all but Linux.
func (m *Meter) Measure(pids []int) (Demand, error) {
	if _, err := os.Stat("/proc/self/schedstat"); err != nil || !platform.Linux {
		return Demand{}, fmt.Errorf("measure the demand for CPUs: %w", errors.ErrUnsupported)
	}
	families, err := withDescendants(pids)
	if err != nil {
		return Demand{}, err
	}
	now, spent := time.Now(), map[string]Demand{}
	took := now.Sub(m.since).Seconds()
	var demand Demand
	for _, pid := range families {
		for _, thread := range platform.ThreadFiles(pid, "schedstat") {
			if total, there := secondsOf(thread); there {
				spent[thread] = total
				demand.Used += (total.Used - m.spent[thread].Used) / took
				demand.Awaited += (total.Awaited - m.spent[thread].Awaited) / took
			}
		}
	}
	m.since, m.spent = now, spent
	return demand, nil
}

// secondsOf returns how long a thread has run and waited for a CPU, and false if the thread has exited.
func secondsOf(schedstat string) (total Demand, there bool) {
	text, err := os.ReadFile(schedstat)
	if err != nil {
		return Demand{}, false
	}
	var ran, waited time.Duration
	if _, err := fmt.Sscan(string(text), &ran, &waited); err != nil {
		return Demand{}, false
	}
	return Demand{Used: ran.Seconds(), Awaited: waited.Seconds()}, true
}

// withDescendants adds the children of these processes, their children, and so on.
func withDescendants(pids []int) ([]int, error) {
	processes, err := platform.Processes()
	if err != nil {
		return nil, err
	}
	children := map[int][]int{}
	for _, pid := range processes {
		text, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "stat"))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		// pid (name) state ppid: the name may have spaces and parentheses itself.
		fields := bytes.Fields(text[bytes.LastIndexByte(text, ')')+1:])
		if len(fields) < 2 {
			continue // it has just exited
		}
		parent, err := strconv.Atoi(string(fields[1]))
		if err != nil {
			return nil, fmt.Errorf("read the parent of process %d: %w", pid, err)
		}
		children[parent] = append(children[parent], pid)
	}
	var all []int
	for queue := pids; len(queue) > 0; queue = queue[1:] {
		all = append(all, queue[0])
		queue = append(queue, children[queue[0]]...)
	}
	return all, nil
}
