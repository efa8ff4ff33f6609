// Package platform reads what Linux reports about this machine: its processes and threads, and the limits of this process's
// cgroup. The build tag brokerfault_fallbacks sets [Linux] to false, so that the code for macOS can be tested on Linux.
package platform

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
)

// Processes returns the IDs of all processes. It fails on a system without /proc.
func Processes() ([]int, error) { return numbersIn("/proc") }

// ThreadFiles returns the path of one file, such as "stat", of each thread of a process. It returns none without
// /proc, or if the process has exited.
func ThreadFiles(pid int, name string) (paths []string) {
	tasks := filepath.Join("/proc", strconv.Itoa(pid), "task")
	threads, _ := numbersIn(tasks)
	for _, id := range threads {
		paths = append(paths, filepath.Join(tasks, strconv.Itoa(id), name))
	}
	return paths
}

// numbersIn uses no glob, which would also list the directory of each process.
func numbersIn(dir string) (ids []int, err error) {
	if !Linux {
		return nil, errors.ErrUnsupported
	}
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if id, err := strconv.Atoi(entry.Name()); err == nil {
			ids = append(ids, id)
		}
	}
	return ids, err
}
