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
)

// Meter measures the CPU demand of processes between two calls of CPUs.
type Meter struct {
	since time.Time
	spent map[string]time.Duration // by each thread, named by its file
}

// NewMeter begins a measurement. The processes must not have started yet.
func NewMeter() *Meter { return &Meter{since: time.Now()} }

// CPUs returns how many CPUs these processes and their descendants have used or
// waited for since the last call, on average. A process that has exited counts as zero. The error
// is errors.ErrUnsupported on kernels without these counters, which is all but Linux.
func (m *Meter) CPUs(pids []int) (float64, error) {
	if _, err := os.Stat("/proc/self/schedstat"); err != nil {
		return 0, fmt.Errorf("measure the demand for processors: %w", errors.ErrUnsupported)
	}
	families, err := withDescendants(pids)
	if err != nil {
		return 0, err
	}
	now, spent := time.Now(), map[string]time.Duration{}
	var more time.Duration
	for _, pid := range families {
		threads, err := filepath.Glob(filepath.Join("/proc", strconv.Itoa(pid), "task", "*", "schedstat"))
		if err != nil {
			return 0, err
		}
		for _, thread := range threads {
			if d, there := wanted(thread); there {
				spent[thread] = d
				more += d - m.spent[thread]
			}
		}
	}
	took := now.Sub(m.since)
	m.since, m.spent = now, spent
	return more.Seconds() / took.Seconds(), nil
}

// wanted returns how long a thread has run or waited for a CPU, and false if the thread has
// exited.
func wanted(schedstat string) (d time.Duration, there bool) {
	text, err := os.ReadFile(schedstat)
	if err != nil {
		return 0, false
	}
	var ran, waited int64
	if _, err := fmt.Sscan(string(text), &ran, &waited); err != nil {
		return 0, false
	}
	return time.Duration(ran + waited), true
}

// withDescendants adds the children of these processes, their children, and so on.
func withDescendants(pids []int) ([]int, error) {
	stats, err := filepath.Glob("/proc/[0-9]*/stat")
	if err != nil {
		return nil, err
	}
	children := map[int][]int{}
	for _, stat := range stats {
		pid, err := strconv.Atoi(filepath.Base(filepath.Dir(stat)))
		if err != nil {
			return nil, err
		}
		text, err := os.ReadFile(stat)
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
