package service

import (
	"bytes"
	"context"
	"fmt"
	"runtime/pprof"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/google/pprof/profile"

	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/valve"
)

// Set has the instances of all services of a test, the topics that they may consume, and their outputs. The zero value is
// empty, and safe for concurrent use.
type Set struct {
	// requests holds what the clients send to the brokers.
	requests valve.Valve

	mu        sync.Mutex
	instances []*Instance
	topics    []Topic
	outputs   Outputs
	released  chan struct{}
	// caseLabels is the value that goroutineLabels returns on the goroutines of the case.
	caseLabels unsafe.Pointer
}

// Instance is one run of a service's [Body].
type Instance struct {
	// Number counts the instances of all services from 1.
	Number int
	// Runner is the same for all instances of a service.
	Runner *Runner

	ctx    context.Context
	cancel context.CancelFunc
	done   chan struct{}
	// labels is the value that goroutineLabels returns on the goroutines of the instance.
	labels unsafe.Pointer
	// atReturn is nil unless a redeployment has asked the instance to stop.
	atReturn atomic.Pointer[func()]
}

// Done returns a channel that is closed once the instance has ended.
func (i *Instance) Done() <-chan struct{} { return i.done }

func (i *Instance) hasReturned() bool {
	select {
	case <-i.done:
		return true
	default:
		return false
	}
}

// goroutineLabels returns a pointer to the profiler labels of the calling goroutine. A new goroutine inherits that pointer.
// The runtime keeps this function for such callers (go.dev/issue/67401).
//
//go:linkname goroutineLabels runtime/pprof.runtime_getProfLabel
func goroutineLabels() unsafe.Pointer

// noteCase records that the calling goroutine is one of the case.
func (s *Set) noteCase() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.caseLabels = goroutineLabels()
}

// add numbers an instance.
func (s *Set) add(i *Instance) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i.Number = len(s.instances) + 1
	s.instances = append(s.instances, i)
}

// Has reports whether a service is one of this set.
func (s *Set) Has(r *Runner) bool { return r != nil && r.set == s }

// Count returns how many services the case has started, whether or not they are running.
func (s *Set) Count() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(seq.Distinct(seq.Map(s.instances, func(i *Instance) *Runner { return i.Runner })))
}

// runAs assigns the calling goroutine to an instance while f runs, and all goroutines that f starts.
func (s *Set) runAs(i *Instance, f func(context.Context)) {
	pprof.Do(i.ctx, pprof.Labels(instanceLabel, i.label()), func(ctx context.Context) {
		s.mu.Lock()
		i.labels = goroutineLabels()
		s.mu.Unlock()
		f(ctx)
	})
}

// instanceLabel is the key of the profiler label whose value is [Instance.label].
const instanceLabel = "brokerfault.instance"

// IsOfReplaced reports whether goroutines belong to an instance that has ended, and whose service has a later one.
func (s *Set) IsOfReplaced(stack monitor.Stack) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	label := stack.Label(instanceLabel)
	at := slices.IndexFunc(s.instances, func(i *Instance) bool { return i.label() == label })
	return at >= 0 && s.instances[at].hasReturned() &&
		slices.ContainsFunc(s.instances[at+1:], func(later *Instance) bool { return later.Runner == s.instances[at].Runner })
}

// label is unique in the process, whose other tests have instances too.
func (i *Instance) label() string { return fmt.Sprintf("%d at %p", i.Number, i) }

// HasGoroutines reports whether any goroutine of the instance is still there. The runtime lists their labels only in a profile.
func (i *Instance) HasGoroutines() (bool, error) {
	var encoded bytes.Buffer
	_ = pprof.Lookup("goroutine").WriteTo(&encoded, 0) // A Buffer does not fail.
	goroutines, err := profile.Parse(&encoded)
	if err != nil {
		return false, fmt.Errorf("list the goroutines of instance %d: %w", i.Number, err)
	}
	return slices.ContainsFunc(goroutines.Sample, func(s *profile.Sample) bool { return s.HasLabel(instanceLabel, i.label()) }), nil
}

// Starter returns the service that is known to have started the calling goroutine, or nil.
func (s *Set) Starter() *Runner {
	_, starter := s.Caller()
	return starter
}

// Caller returns the instance for which the calling goroutine works, or nil for a goroutine of the case. One that has
// labels of its own, or none as that of a timer, counts for the latest instance. It also returns [Set.Starter].
func (s *Set) Caller() (_ *Instance, starter *Runner) {
	i, isKnown := s.find(goroutineLabels())
	if isKnown {
		starter = i.Runner
	}
	return i, starter
}

func (s *Set) find(labels unsafe.Pointer) (_ *Instance, isKnown bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.instances) == 0 || labels == s.caseLabels {
		return nil, false
	}
	for _, i := range slices.Backward(s.instances) {
		if labels != nil && labels == i.labels {
			return i, true
		}
	}
	return s.instances[len(s.instances)-1], false
}
