package record

import (
	"bytes"
	"context"
	"fmt"
	goruntime "runtime"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
)

// snapshot has the stacks from the moment of a failure, because the clean-up ends hanging threads and goroutines.
type snapshot struct {
	goroutines []byte
	threads    []threads
	// ofWarning says that the snapshot was taken for a warning, so a later failure replaces it.
	ofWarning bool
}

// threads is the thread dump of one node's JVM, or the error from taking it.
type threads struct {
	node, text string
	err        error
}

// PreserveGoroutines is Preserve for a warning: it captures only the goroutines. The test continues, so it does not
// pause the brokers for a thread dump.
func (r *Record) PreserveGoroutines() {
	if r.keeps() && r.snapshot == nil {
		r.snapshot = &snapshot{goroutines: r.dumpGoroutines(), ofWarning: true}
	}
}

// Preserve captures the goroutines and the brokers' threads, once, if there will be artifacts. A thread dump pauses a
// JVM for all tests that share it, so a Concurrent case takes one only if it blames the broker.
func (r *Record) Preserve(blamesBroker bool) {
	r.t.Helper()
	if !r.keeps() {
		return
	}
	if r.snapshot == nil || r.snapshot.ofWarning {
		r.snapshot = &snapshot{goroutines: r.dumpGoroutines()}
	}
	if r.snapshot.threads != nil || r.c.Concurrent && !blamesBroker {
		return
	}
	var nodes []runtime.Node
	for _, l := range r.leases.All() {
		nodes = append(nodes, l.Whole().Present().Processes()...)
	}
	r.snapshot.threads = make([]threads, len(nodes))
	ctx, cancel := context.WithTimeout(context.Background(), r.scope.Cap(2*lease.DumpLimit))
	defer cancel()
	var dumps sync.WaitGroup
	for i, n := range nodes {
		dumps.Go(func() {
			text, err := lease.DumpThreads(ctx, n)
			r.snapshot.threads[i] = threads{n.Name(), text, err}
		})
	}
	dumps.Wait()
}

// PreserveKilled is Preserve for nodes that had to be killed: their threads from before the kill are the evidence.
func (r *Record) PreserveKilled(stops []lease.ForcedStop) {
	if !r.keeps() {
		return
	}
	if r.snapshot == nil || r.snapshot.ofWarning {
		r.snapshot = &snapshot{goroutines: r.dumpGoroutines()}
	}
	for _, stop := range stops {
		r.snapshot.threads = slices.DeleteFunc(r.snapshot.threads, func(t threads) bool { return t.node == stop.Node })
		r.snapshot.threads = append(r.snapshot.threads, threads{stop.Node, stop.Threads, stop.ThreadsErr})
	}
}

// dumpGoroutines returns all stacks. For one of many trials it returns only those with the trial's label.
func (r *Record) dumpGoroutines() []byte {
	if r.c.Generated().IsOneOfMany {
		return r.OwnGoroutines()
	}
	var dump bytes.Buffer
	_ = pprof.Lookup("goroutine").WriteTo(&dump, 2) // A buffer never fails.
	return dump.Bytes()
}

// OwnGoroutines returns the goroutine profile of the stacks with the test's label.
func (r *Record) OwnGoroutines() []byte {
	var own []byte
	label := fmt.Sprintf("%q:%q", panicking.TestLabel, r.t.Name())
	for stack := range strings.SplitAfterSeq(monitor.Profile(), "\n\n") {
		if strings.Contains(stack, label) {
			own = append(own, stack...)
		}
	}
	return own
}

// OwnStacks returns the stack of each goroutine of this run of the test, the innermost frame first. Any goroutine may call it.
func (r *Record) OwnStacks() (stacks [][]goruntime.Frame) {
	run, _ := pprof.Label(r.scope.Context(), panicking.RunLabel)
	for _, s := range monitor.StacksOfTest(monitor.Profile(), r.t.Name()) {
		if s.Label(panicking.RunLabel) == run {
			stacks = append(stacks, slices.Repeat([][]goruntime.Frame{s.Frames()}, s.Count)...)
		}
	}
	return stacks
}
