// Command measure prints the CPU seconds of each case, for the table of package core. It needs Linux.
//
//	go run ./testenv/internal/engine/core/measure -run 'TestFranzGo$/buffers-full' ./testenv/kafkatest
//
// The arguments are those of go test, for one package. The cases run one at a time, with brokers as processes, and each is
// charged with what the test and its brokers use meanwhile. The start of a cluster has its own column.
package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/gomod/tool"
	"github.com/brokerfault/brokerfault/testenv/internal/system/platform"
)

// ticksPerSecond is the unit of times in /proc on all architectures that Go supports.
const ticksPerSecond = 100

// event is a line of go test -json.
type event struct {
	Action, Test, Key, Value, Output string
	Elapsed                          float64
}

// cost is what one test has used so far.
type cost struct {
	name       string
	run, start float64
	isStarting bool
}

func main() {
	if err := measure(os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}

func measure(args []string) error {
	args = append([]string{"test", "-json", "-vet=off", "-count=1", "-parallel=1", "-timeout=2h"}, args...)
	test := tool.Go(context.Background(), "", []string{"BROKERFAULT_BACKEND=process"}, args...)
	test.Stderr = os.Stderr
	output, err := test.StdoutPipe()
	if err != nil {
		return err
	}
	if err := test.Start(); err != nil {
		return err
	}
	fmt.Println("case\tresult\tseconds\tCPU seconds\tCPU seconds of starts")
	costs, used := map[string]*cost{}, 0.0
	for lines := bufio.NewScanner(output); lines.Scan(); {
		var e event
		if json.Unmarshal(lines.Bytes(), &e) != nil {
			continue
		}
		before := used
		used = max(used, cpuSeconds(test.Process.Pid)) // The brokers drop out of the sum when the test binary exits.
		if e.Action == "attr" && e.Key == "case" {
			costs[e.Test] = &cost{name: e.Value}
		} else if c := costs[e.Test]; c != nil {
			c.charge(e, used-before)
		}
	}
	return test.Wait()
}

// charge adds the CPU seconds before a line of the test's output. After the result, it prints the row.
func (c *cost) charge(e event, seconds float64) {
	switch {
	case e.Action == "pass" || e.Action == "fail" || e.Action == "skip":
		fmt.Printf("%s\t%s\t%.0f\t%.1f\t%.1f\n", c.name, e.Action, e.Elapsed, c.run, c.start)
	case c.isStarting:
		c.start += seconds
		c.isStarting = !strings.Contains(e.Output, " is ready after ")
	default:
		c.run += seconds
		c.isStarting = strings.Contains(e.Output, ", runtime process")
	}
}

// cpuSeconds returns what a process and its descendants have used, including those that have exited.
func cpuSeconds(pid int) (seconds float64) {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:]); len(fields) > 14 {
		for _, field := range fields[11:15] { // utime, stime, cutime and cstime
			ticks, _ := strconv.Atoi(string(field))
			seconds += float64(ticks) / ticksPerSecond
		}
	}

	for _, list := range platform.ThreadFiles(pid, "children") {
		children, _ := os.ReadFile(list)
		for child := range strings.FieldsSeq(string(children)) {
			id, _ := strconv.Atoi(child)
			seconds += cpuSeconds(id)
		}
	}
	return seconds
}
