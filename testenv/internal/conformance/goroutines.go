package conformance

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"regexp"
	"runtime"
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

// profiler lets concurrent callers share a profile. A profile stops the world, so it takes one a second at most.
type profiler struct {
	take func() string

	mu      sync.Mutex
	latest  time.Time
	waiting []chan<- string
}

var sharedProfile = (&profiler{take: goroutineProfile}).next

// next returns a profile that was taken after the call began.
func (p *profiler) next() string {
	profile := make(chan string, 1)
	p.mu.Lock()
	if p.waiting = append(p.waiting, profile); len(p.waiting) > 1 {
		p.mu.Unlock()
		return <-profile
	}
	due := p.latest.Add(time.Second)
	p.mu.Unlock()

	time.Sleep(time.Until(due))
	p.mu.Lock()
	waiting := p.waiting
	p.latest, p.waiting = time.Now(), nil
	p.mu.Unlock()
	taken := p.take()
	for _, caller := range waiting {
		caller <- taken
	}
	return taken
}

// stack is a group of goroutines of one instance with the same calls.
type stack struct {
	// function is the entry function.
	function, instance, text string
	count                    int
	// addresses are the program counters in hexadecimal, the innermost first.
	addresses []string
}

// stacks reads the owner's goroutines from a profile in text form.
func (o owner) stacks(profile string) (all []stack) {
	_, profile, _ = strings.Cut(profile, "\n")
	key := strconv.Quote(string(o)) + `:"`
	for text := range strings.SplitSeq(strings.TrimSpace(profile), "\n\n") {
		_, label, owned := strings.Cut(text, key)
		if !owned {
			continue
		}
		first, _, _ := strings.Cut(text, "\n")
		head := strings.Fields(first)                                      // count, "@", addresses
		root := strings.Fields(text[strings.LastIndexByte(text, '\n')+1:]) // "#", address, function+offset, file
		if len(head) < 3 || len(root) < 3 {
			continue
		}
		s := stack{text: text, addresses: head[2:]}
		s.instance, _, _ = strings.Cut(label, `"`)
		s.function, _, _ = strings.Cut(root[2], "+")
		s.count, _ = strconv.Atoi(head[0])
		all = append(all, s)
	}
	return all
}

// runs reports whether the goroutines were interrupted in Go code. Those that have not started have two frames.
func (s stack) runs() bool {
	address, _ := strconv.ParseUint(s.addresses[0], 0, 64)
	top := runtime.FuncForPC(uintptr(address)).Name() // the text leaves out the runtime's frames
	waits := func(prefix string) bool { return strings.HasPrefix(top, prefix) }
	return len(s.addresses) > 2 && !slices.ContainsFunc([]string{"runtime.gopark", "runtime.cgocall", "runtime.notetsleep", "syscall.", "golang.org/x/sys/"}, waits)
}

// moduleFrame matches a function whose package path begins with a domain.
var moduleFrame = regexp.MustCompile(`\t([\w-]+\.[\w.-]+/\S+)\+0x`)

// location returns the innermost function outside the standard library.
func (s stack) location() string {
	if m := moduleFrame.FindStringSubmatch(s.text); m != nil {
		return m[1]
	}
	return s.function
}

// runningIn returns where the owner's goroutines that do not wait were interrupted, by entry function.
func (o owner) runningIn(profile string) map[string]string {
	running := map[string]string{}
	for _, s := range o.stacks(profile) {
		if s.runs() {
			running[s.function] = s.location()
		}
	}
	return running
}

// census returns, for each entry function, the number of the owner's goroutines and the instances that they belong to.
func (o owner) census(profile string) (counts map[string]int, instances map[string]map[string]bool) {
	counts, instances = map[string]int{}, map[string]map[string]bool{}
	for _, s := range o.stacks(profile) {
		if instances[s.function] == nil {
			instances[s.function] = map[string]bool{}
		}
		counts[s.function] += s.count
		instances[s.function][s.instance] = true
	}
	return counts, instances
}

// leakedIn reports only functions that several instances left running: a library may start goroutines
// for the whole process on first use. If that use is known to be over, one later instance is enough:
// firstUse is then the latest label that belongs to it, and otherwise zero.
func (o owner) leakedIn(profile string, firstUse int64) (found []string) {
	counts, instances := o.census(profile)
	isLater := func(instance string) bool {
		n, _ := strconv.ParseInt(instance, 10, 64)
		return firstUse > 0 && n > firstUse
	}
	for _, function := range slices.Sorted(maps.Keys(counts)) {
		if len(instances[function]) > 1 || slices.ContainsFunc(slices.Collect(maps.Keys(instances[function])), isLater) {
			found = append(found, fmt.Sprintf("%d in %s", counts[function], function))
		}
	}
	return found
}
