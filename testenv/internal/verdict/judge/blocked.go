package judge

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// This file finds the goroutines that are blocked inside the client's library. A healthy library has many goroutines that wait,
// so only the kinds of waits count that an idle one does not have.

// maxBlockages limits the blocked goroutines that a failure names. A deadlock also blocks some that are not part of it.
const maxBlockages = 5

var (
	// stalls maps the functions in which no idle goroutine waits to their operations.
	stalls = map[string]string{
		"runtime.chansend1": operations["runtime.chansend1"], "sync.(*Mutex).Lock": "the locking of a mutex",
		"sync.(*RWMutex).Lock": "the locking of a mutex", "sync.(*RWMutex).RLock": "the read lock of a mutex",
	}
	// teardown matches the functions that should return soon, whatever they wait for.
	teardown = regexp.MustCompile(`\.([cC]lose|internalClose|[sS]hutdown|[sS]top|release)$`)
)

// blockageOf returns where a goroutine is blocked inside one of the modules, or "". The innermost frame of its stack comes first.
func blockageOf(stack []runtime.Frame, modules []string) string {
	if len(stack) == 0 || stack[0].Function != "runtime.gopark" {
		return ""
	}
	if i := slices.IndexFunc(stack, isOutsideLibraries); i >= 0 { // The wait of a callback is not the library's.
		stack = stack[:i]
	}
	isOwn := func(f runtime.Frame) bool {
		return slices.ContainsFunc(modules, func(module string) bool { return pins.Within(built.PackageOf(f.Function), module) })
	}
	own := seq.Filter(stack, isOwn)
	if len(own) == 0 {
		return ""
	}
	called := stack[slices.IndexFunc(stack, isOwn)-1]
	operation := stalls[called.Function]
	if operation == "" {
		if !slices.ContainsFunc(own, func(f runtime.Frame) bool { return teardown.MatchString(f.Function) }) {
			return ""
		}
		operation = cmp.Or(operations[called.Function], shortName(called))
	}
	callers := seq.Map(own[1:], shortName)
	if len(callers) > 2 {
		callers = []string{callers[0], "...", callers[len(callers)-1]}
	}
	place := fmt.Sprintf("in %s at %s:%d (%s)", operation, path.Base(own[0].File), own[0].Line, shortName(own[0]))
	return seq.Join(", under ", place, strings.Join(callers, " < "))
}

func isOutsideLibraries(f runtime.Frame) bool { return isTestCode(f) || isHarness(f) || isOfService(f) }

// describeBlockages returns a line for each place in the modules at which goroutines are blocked in all samples.
func describeBlockages(sampled [][][]runtime.Frame, modules []string) (lines []string) {
	counts := make([]map[string]int, len(sampled))
	for i, stacks := range sampled {
		counts[i] = map[string]int{}
		for _, stack := range stacks {
			if place := blockageOf(stack, modules); place != "" {
				counts[i][place]++
			}
		}
	}
	for _, place := range slices.Sorted(maps.Keys(counts[0])) {
		switch n := slices.Min(seq.Map(counts, func(count map[string]int) int { return count[place] })); {
		case n == 1:
			lines = append(lines, "a goroutine is blocked in the library, "+place)
		case n > 1:
			lines = append(lines, fmt.Sprintf("%d goroutines are blocked in the library, %s", n, place))
		}
	}
	if more := len(lines) - maxBlockages; more > 1 {
		lines = append(lines[:maxBlockages], fmt.Sprintf("goroutines are blocked at %d other places in the library", more))
	}
	return lines
}

// clientModules returns the module of the client under test, and that of its library.
func (j *Judge) clientModules() []string {
	library, _ := j.c.Library()
	return seq.Filter([]string{library, j.c.Tested().Module}, func(module string) bool { return module != "" })
}
