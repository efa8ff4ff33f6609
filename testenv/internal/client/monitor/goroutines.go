// Package monitor observes what a client does besides moving records: the goroutines that it leaves or keeps busy. A [Sampler]
// appends that to a history, with the counts of the client's retries and connections, for the rules of package check.
package monitor

import (
	"bytes"
	"context"
	"fmt"
	"regexp"
	"runtime"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
)

// Owner is the key of a pprof label. Goroutines inherit labels, so it marks all goroutines that one claim's clients
// start. The label's value identifies the producer or consumer.
type Owner string

var labels atomic.Int64

// LatestInstance returns the newest label value. Producers and consumers that are created later get higher values.
func LatestInstance() int64 { return labels.Load() }

// NewOwner returns an owner without goroutines.
func NewOwner() Owner { return Owner(fmt.Sprint("brokerfault-", labels.Add(1))) }

// NewInstance returns a function that assigns the calling goroutine to a new producer or consumer.
func (o Owner) NewInstance(ctx context.Context) func() {
	ctx = pprof.WithLabels(ctx, pprof.Labels(string(o), fmt.Sprint(labels.Add(1))))
	return func() { pprof.SetGoroutineLabels(ctx) }
}

// Stack is a group of one producer's or consumer's goroutines with the same call stack.
type Stack struct {
	// Function is the entry function. Origin adds the function that it calls, since many goroutines may share a helper.
	Function, Origin string
	// Text is the stack as the profile has it.
	Text string
	// Instance is the value of the owner's label.
	Instance int64
	Count    int
	// addresses are the program counters in hexadecimal, the innermost first.
	addresses []string
}

// Stacks reads the owner's goroutines from a profile in text form.
func (o Owner) Stacks(profile string) (all []Stack) {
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
		s := Stack{Text: text, addresses: head[2:], Function: outer[0], Origin: strings.Join(outer, " > ")}
		label, _, _ = strings.Cut(label, `"`)
		s.Instance, _ = strconv.ParseInt(label, 10, 64)
		s.Count, _ = strconv.Atoi(head[0])
		all = append(all, s)
	}
	return all
}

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

// StacksOfTest reads the goroutines with a test's label from a profile in text form.
func StacksOfTest(profile, test string) []Stack {
	labelled := Owner(panicking.TestLabel).Stacks(profile)
	return slices.DeleteFunc(labelled, func(s Stack) bool { return s.Label(panicking.TestLabel) != test })
}

// Label returns the value of a pprof label of the goroutines with this stack, or "".
func (s Stack) Label(key string) string {
	_, rest, _ := strings.Cut(s.Text, strconv.Quote(key)+":")
	quoted, _ := strconv.QuotedPrefix(rest) // Without the label, there is no value.
	value, _ := strconv.Unquote(quoted)
	return value
}

// Frames returns the frames, the innermost first. Unlike the text of a profile, they include those of the runtime.
func (s Stack) Frames() (all []runtime.Frame) {
	counters := make([]uintptr, len(s.addresses))
	for i, text := range s.addresses {
		address, _ := strconv.ParseUint(text, 0, 64) // The runtime has written it.
		counters[i] = uintptr(address)
	}
	for frames, more := runtime.CallersFrames(counters), true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		all = append(all, frame)
	}
	return all
}

// Runs reports whether the goroutines were interrupted in Go code. A stack of only two frames belongs to a goroutine
// that has not started, so it does not count.
func (s Stack) Runs() bool {
	address, _ := strconv.ParseUint(s.addresses[0], 0, 64)
	top := runtime.FuncForPC(uintptr(address)).Name() // the text leaves out the runtime's frames
	waits := func(prefix string) bool { return strings.HasPrefix(top, prefix) }
	return len(s.addresses) > 2 &&
		!slices.ContainsFunc([]string{"runtime.gopark", "runtime.cgocall", "runtime.notetsleep", "syscall.", "golang.org/x/sys/"}, waits)
}

// moduleFrame matches a function whose package path begins with a domain.
var moduleFrame = regexp.MustCompile(`\t([\w-]+\.[\w.-]+/\S+)\+0x`)

// Functions returns the functions outside the standard library, the innermost first.
func (s Stack) Functions() []string {
	return seq.Map(moduleFrame.FindAllStringSubmatch(s.Text, -1), func(m []string) string { return m[1] })
}

// RunningIn maps the entry function of each of the owner's running goroutines to where it was interrupted.
func (o Owner) RunningIn(profile string) map[string]string {
	running := map[string]string{}
	for _, s := range seq.Filter(o.Stacks(profile), Stack.Runs) {
		running[s.Function] = append(s.Functions(), s.Function)[0]
	}
	return running
}

// Census returns the number of the owner's goroutines for each entry function.
func (o Owner) Census(profile string) history.Counts {
	counts := history.Counts{}
	for _, s := range o.Stacks(profile) {
		counts[s.Function] += s.Count
	}
	return counts
}

// OriginsAfter returns the origins (outermost two functions) of the goroutines whose instance number exceeds label.
func OriginsAfter(stacks []Stack, label int64) map[string]bool {
	origins := map[string]bool{}
	for _, s := range stacks {
		if s.Instance > label {
			origins[s.Origin] = true
		}
	}
	return origins
}

// Profile returns the goroutines of the process in text form.
func Profile() string {
	var profile bytes.Buffer
	_ = pprof.Lookup("goroutine").WriteTo(&profile, 1) // a Buffer returns no error
	return profile.String()
}

var recent struct {
	sync.Mutex
	profile string
	taken   time.Time
}

// RecentProfile returns a profile that is at most half a second old, so that concurrent tests share it without waiting.
func RecentProfile() string {
	recent.Lock()
	defer recent.Unlock()
	if time.Since(recent.taken) > time.Second/2 {
		recent.taken = time.Now()
		recent.profile = Profile()
	}
	return recent.profile
}

// Profiler lets concurrent callers share a profile, since each one stops the world.
type Profiler[T any] struct {
	Take func() T
	// Pause is the least time between two calls of Take.
	Pause time.Duration

	mu      sync.Mutex
	latest  time.Time
	waiting []chan<- T
}

var shared = Profiler[string]{Take: Profile, Pause: time.Second}

// SharedProfile is [Profile] for frequent callers. It may wait a second.
func SharedProfile() string { return shared.Next() }

// Next returns a profile that was taken after the call began.
func (p *Profiler[T]) Next() T {
	profile := make(chan T, 1)
	p.mu.Lock()
	p.waiting = append(p.waiting, profile)
	if len(p.waiting) > 1 {
		p.mu.Unlock()
		return <-profile
	}
	due := p.latest.Add(p.Pause)
	p.mu.Unlock()

	time.Sleep(time.Until(due))
	p.mu.Lock()
	waiting := p.waiting
	p.latest = time.Now()
	p.waiting = nil
	p.mu.Unlock()
	taken := p.Take()
	for _, caller := range waiting {
		caller <- taken
	}
	return taken
}
