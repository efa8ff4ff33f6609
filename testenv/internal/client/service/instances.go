package service

import (
	"context"
	"fmt"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"unsafe"
)

// Set has the instances of all services of a test, and the topics that they may consume. The zero value is empty, and safe
// for concurrent use.
type Set struct {
	mu        sync.Mutex
	instances []*Instance
	topics    []Topic
	outputs   []Output
}

// Topic is a workload's topic. Its methods may be called on any goroutine.
type Topic interface {
	// Starting is called before an instance runs, and Stopped once its function has returned.
	Starting(*Instance)
	Stopped(*Instance)
	// Supplies reports whether the service of an instance handles the topic's messages.
	Supplies(*Instance) bool
	// Prime gives the consumer a message, and Burst gives it several.
	Prime(context.Context) error
	Burst(context.Context) error
	// IsDrained reports whether those messages are handled.
	IsDrained() bool
}

// Add registers a topic.
func (s *Set) Add(t Topic) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.topics = append(s.topics, t)
}

// Topics returns the topics in the order in which they were added.
func (s *Set) Topics() []Topic {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clip(s.topics)
}

// Instance is one call of a service's function.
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
	// hold is nil until a redeployment begins.
	hold atomic.Pointer[hold]
	// isEnding says that the function has returned. The topics are told of that before done is closed.
	isEnding atomic.Bool
	// isShared says that goroutines of the instance work for its successors.
	isShared atomic.Bool
}

func (i *Instance) hasReturned() bool {
	select {
	case <-i.done:
		return true
	default:
		return false
	}
}

// NoteShared records that a goroutine of a stopped instance works for the service's later instances, as one of a global
// pool does. [Set.Caller] then returns the service's latest instance in its place.
func (i *Instance) NoteShared() { i.isShared.Store(true) }

// goroutineLabels returns a pointer to the profiler labels of the calling goroutine. A new goroutine inherits that pointer.
// The runtime keeps this function for such callers (go.dev/issue/67401).
//
//go:linkname goroutineLabels runtime/pprof.runtime_getProfLabel
func goroutineLabels() unsafe.Pointer

// add numbers an instance.
func (s *Set) add(i *Instance) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i.Number = len(s.instances) + 1
	s.instances = append(s.instances, i)
}

// runAs assigns the calling goroutine to an instance while f runs, and all goroutines that f starts.
func (s *Set) runAs(i *Instance, f func()) {
	pprof.Do(i.ctx, pprof.Labels("brokerfault.instance", i.label()), func(context.Context) {
		s.mu.Lock()
		i.labels = goroutineLabels()
		s.mu.Unlock()
		f()
	})
}

// label is unique in the process, whose other tests have instances too.
func (i *Instance) label() string { return fmt.Sprintf("%d at %p", i.Number, i) }

// HasGoroutines reports whether any goroutine of the instance is still there.
func (i *Instance) HasGoroutines() bool {
	var profile strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&profile, 1) // A Builder does not fail.
	return strings.Contains(profile.String(), strconv.Quote(i.label()))
}

// Caller returns the instance that has started the calling goroutine, or nil. The goroutines of the case have other labels.
// One without any, such as that of a timer, counts for the latest instance.
func (s *Set) Caller() *Instance {
	labels := goroutineLabels()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, i := range slices.Backward(s.instances) {
		switch {
		case labels != nil && labels != i.labels:
		case i.isShared.Load():
			return i.Runner.current.Load()
		default:
			return i
		}
	}
	return nil
}
