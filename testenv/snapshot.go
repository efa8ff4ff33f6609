package testenv

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/pprof"
	"strings"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/panicking"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// snapshot is what shows only while a failure is fresh: the clean-up ends the very
// threads and goroutines that hang.
type snapshot struct {
	goroutines []byte
	threads    []threads
	// ofWarning says that a failure replaces it.
	ofWarning bool
}

// threads are those of one node's JVM, or why there are none.
type threads struct {
	node, text string
	err        error
}

// dumpLimit is ample for a JVM that is not paused: it writes its threads immediately.
const dumpLimit = 3 * time.Second

// dumpEnd is what a JVM writes after its last thread.
const dumpEnd = "JNI global ref"

// preserveGoroutines is preserve for a warning. The test continues, so it does not pause the brokers for their threads.
func (e *Env) preserveGoroutines() {
	if e.keeps() && e.snapshot == nil {
		e.snapshot = &snapshot{goroutines: e.dumpGoroutines(), ofWarning: true}
	}
}

// preserve takes the snapshot, once, if there will be a bundle for it.
func (e *Env) preserve() {
	e.t.Helper()
	if !e.keeps() {
		return
	}
	if e.snapshot == nil || e.snapshot.ofWarning {
		e.snapshot = &snapshot{goroutines: e.dumpGoroutines()}
	}
	// A dump pauses the JVM for all tests that share it, so it waits until the broker is blamed.
	if e.snapshot.threads != nil || e.c.Concurrent && e.outcome().AtFault != evidence.Broker {
		return
	}
	var nodes []runtime.Node
	for _, b := range e.brokers {
		nodes = append(nodes, b.present().nodes...)
	}
	e.snapshot.threads = make([]threads, len(nodes))
	ctx, cancel := context.WithTimeout(context.Background(), e.capToDeadline(2*dumpLimit))
	defer cancel()
	var dumps sync.WaitGroup
	for i, n := range nodes {
		dumps.Go(func() {
			text, err := dumpThreads(ctx, n)
			e.snapshot.threads[i] = threads{n.Name(), text, err}
		})
	}
	dumps.Wait()
}

// dumpGoroutines returns all stacks. For one of many trials it returns only those with the trial's label.
func (e *Env) dumpGoroutines() []byte {
	if e.isTrial() {
		return e.ownGoroutines()
	}
	var dump bytes.Buffer
	_ = pprof.Lookup("goroutine").WriteTo(&dump, 2) // A buffer never fails.
	return dump.Bytes()
}

// ownGoroutines returns the goroutine profile of the stacks with the test's label.
func (e *Env) ownGoroutines() []byte {
	var dump bytes.Buffer
	_ = pprof.Lookup("goroutine").WriteTo(&dump, 1) // A buffer never fails.
	var own []byte
	label := fmt.Appendf(nil, "%q:%q", panicking.TestLabel, e.t.Name())
	for stack := range bytes.SplitAfterSeq(dump.Bytes(), []byte("\n\n")) {
		if bytes.Contains(stack, label) {
			own = append(own, stack...)
		}
	}
	return own
}

// dumpThreads makes a JVM write its threads to its log, and returns them.
func dumpThreads(ctx context.Context, n runtime.Node) (string, error) {
	before := size(n.LogFile())
	var text string
	_, err := poll.Until(ctx, poll.Options{Budget: dumpLimit}, NoRetry(n.DumpThreads))
	if err == nil {
		_, err = poll.Until(ctx, poll.Options{Budget: dumpLimit}, func(context.Context) error {
			whole, err := readFrom(n.LogFile(), before)
			if err != nil {
				return err
			}
			_, dump, begun := strings.Cut(whole, "Full thread dump")
			if !begun || !strings.Contains(dump, dumpEnd) {
				return fmt.Errorf("%s wrote no whole thread dump", n.Name())
			}
			text = "Full thread dump" + dump
			return nil
		})
	}
	var once *poll.Ended
	if errors.As(err, &once) {
		err = once.Why
	}
	return text, err
}

// readFrom reads a file from an offset on.
func readFrom(path string, offset int64) (string, error) {
	var text strings.Builder
	err := copyFrom(&text, path, offset)
	return text.String(), err
}

// copyFrom copies a file from an offset on.
func copyFrom(w io.Writer, path string, offset int64) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := f.Seek(offset, io.SeekStart); err != nil {
		return err
	}
	_, err = io.Copy(w, f)
	return err
}

func size(path string) int64 {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return info.Size()
}
