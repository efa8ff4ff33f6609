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
	// function is the entry function. origin adds the function that it calls, since many goroutines may share a helper.
	function, origin, text string
	instance               int64
	count                  int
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
		head := strings.Fields(first) // count, "@", addresses
		outer := outermost(text, 2)
		if len(head) < 3 || len(outer) == 0 {
			continue
		}
		s := stack{text: text, addresses: head[2:], function: outer[0], origin: strings.Join(outer, " > ")}
		label, _, _ = strings.Cut(label, `"`)
		s.instance, _ = strconv.ParseInt(label, 10, 64)
		s.count, _ = strconv.Atoi(head[0])
		all = append(all, s)
	}
	return all
}

// outermost returns up to n functions of a stack in text form, the entry function first.
func outermost(text string, n int) (functions []string) {
	for ; len(functions) < n; text = text[:max(0, strings.LastIndexByte(text, '\n'))] {
		frame := strings.Fields(text[strings.LastIndexByte(text, '\n')+1:]) // "#", address, function+offset, file
		if len(frame) < 3 || frame[0] != "#" || !strings.HasPrefix(frame[1], "0x") {
			break
		}
		function, _, _ := strings.Cut(frame[2], "+")
		functions = append(functions, function)
	}
	return functions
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

// census returns the number of the owner's goroutines for each entry function.
func (o owner) census(profile string) map[string]int {
	counts := map[string]int{}
	for _, s := range o.stacks(profile) {
		counts[s.function] += s.count
	}
	return counts
}

// originsAfter returns the origins of the goroutines whose instance is later than a label.
func originsAfter(stacks []stack, label int64) map[string]bool {
	origins := map[string]bool{}
	for _, s := range stacks {
		if s.instance > label {
			origins[s.origin] = true
		}
	}
	return origins
}

// usage is what tells a leak from the goroutines that a library starts for the whole process on its first use.
type usage struct {
	// firstUse is the latest label that belongs to the first use, or zero if that is not known.
	// Instances after lastUse are not judged.
	firstUse, lastUse int64
	// ends has the origins of goroutines that have started and ended with another instance.
	ends map[string]bool
}

// leaked reports the goroutines whose entry function several instances left running, or one instance in a way that first use does not explain.
func (u usage) leaked(stacks []stack) (found []string) {
	stacks = slices.DeleteFunc(slices.Clone(stacks), func(s stack) bool { return s.instance > u.lastUse })
	counts, instance, leaks := map[string]int{}, map[string]int64{}, map[string]bool{}
	for _, s := range stacks {
		other, seen := instance[s.function]
		if seen && other != s.instance || u.firstUse > 0 && s.instance > u.firstUse || u.ends[s.origin] {
			leaks[s.function] = true
		}
		instance[s.function] = s.instance
	}
	for _, s := range stacks {
		if leaks[s.function] {
			counts[s.origin] += s.count
		}
	}
	for _, origin := range slices.Sorted(maps.Keys(counts)) {
		found = append(found, fmt.Sprintf("%d in %s", counts[origin], origin))
	}
	return found
}
