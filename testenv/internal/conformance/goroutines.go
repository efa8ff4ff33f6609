package conformance

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// owner is the key of a pprof label. Goroutines inherit labels, so it marks all that one claim's
// clients start, whatever else runs in the process. The value tells producers and consumers apart.
type owner string

var labels atomic.Int64

func newOwner() owner { return owner(fmt.Sprint("brokerfault-", labels.Add(1))) }

// newInstance returns a function that assigns the calling goroutine to a new producer or consumer.
func (o owner) newInstance(ctx context.Context) func() {
	ctx = pprof.WithLabels(ctx, pprof.Labels(string(o), fmt.Sprint(labels.Add(1))))
	return func() { pprof.SetGoroutineLabels(ctx) }
}

func goroutineProfile() string {
	var profile bytes.Buffer
	_ = pprof.Lookup("goroutine").WriteTo(&profile, 1) // a Buffer returns no error
	return profile.String()
}

// shared is the latest profile. A profile stops the world, so all runs together take one a second at most.
var shared struct {
	sync.Mutex
	taken   time.Time
	profile string
}

// sharedProfile returns a profile that was taken after the call began.
func sharedProfile() string {
	asked := time.Now()
	shared.Lock()
	defer shared.Unlock()
	if !shared.taken.After(asked) {
		time.Sleep(time.Second - time.Since(shared.taken))
		shared.taken = time.Now()
		shared.profile = goroutineProfile()
	}
	return shared.profile
}

// census reads a goroutine profile in text form. For each entry function it returns the number of the
// owner's goroutines, and the instances that they belong to.
func (o owner) census(profile string) (counts map[string]int, instances map[string]map[string]bool) {
	counts, instances = map[string]int{}, map[string]map[string]bool{}
	_, profile, _ = strings.Cut(profile, "\n")
	for stack := range strings.SplitSeq(strings.TrimSpace(profile), "\n\n") {
		_, label, owned := strings.Cut(stack, strconv.Quote(string(o))+`:"`)
		root := strings.Fields(stack[strings.LastIndexByte(stack, '\n')+1:]) // "#", address, function+offset, file
		if !owned || len(root) < 3 {
			continue
		}
		instance, _, _ := strings.Cut(label, `"`)
		function, _, _ := strings.Cut(root[2], "+")
		count, _, _ := strings.Cut(stack, " ")
		n, _ := strconv.Atoi(count)
		if instances[function] == nil {
			instances[function] = map[string]bool{}
		}
		counts[function] += n
		instances[function][instance] = true
	}
	return counts, instances
}

// leakedIn reports only functions that several instances left running: a library may start goroutines
// for the whole process on first use.
func (o owner) leakedIn(profile string) (found []string) {
	counts, instances := o.census(profile)
	for _, function := range slices.Sorted(maps.Keys(counts)) {
		if len(instances[function]) > 1 {
			found = append(found, fmt.Sprintf("%d in %s", counts[function], function))
		}
	}
	return found
}
