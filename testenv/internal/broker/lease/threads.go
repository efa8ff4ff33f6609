package lease

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/logfile"
)

// DumpLimit is the timeout of a thread dump. A JVM that is not paused writes its threads immediately.
const DumpLimit = 3 * time.Second

// dumpEnd is what a JVM writes after its last thread.
const dumpEnd = "JNI global ref"

// DumpThreads makes a JVM write its threads to its log, and returns them.
func DumpThreads(ctx context.Context, n runtime.Node) (string, error) {
	before := logfile.Size(n.LogFile())
	var text string
	_, err := poll.Until(ctx, poll.Options{Budget: DumpLimit}, poll.NoRetry(n.DumpThreads))
	if err == nil {
		_, err = poll.Until(ctx, poll.Options{Budget: DumpLimit}, func(context.Context) error {
			whole, err := logfile.ReadFrom(n.LogFile(), before)
			if err != nil {
				return err
			}
			_, dump, begun := strings.Cut(whole, "Full thread dump")
			if !begun || !strings.Contains(dump, dumpEnd) {
				return fmt.Errorf("%s has not written a complete thread dump", n.Name())
			}
			text = "Full thread dump" + dump
			return nil
		})
	}
	if ended, is := errors.AsType[*poll.Ended](err); is {
		err = ended.Why
	}
	return text, err
}

var (
	// javaThread matches the first line of a thread that is no daemon, and captures its name.
	javaThread = regexp.MustCompile(`^"(.*)" #\d+ (\[\d+\] )?prio=`)
	// javaFrame matches a line of a stack, and captures the package, the class with its method, and the place in the source.
	javaFrame = regexp.MustCompile(`(?m)^\s+at ((?:[\w$]+\.)*)([\w$]+\.[\w$]+)(\(.*\))`)
	ofRuntime = regexp.MustCompile(`^(java|jdk|sun|scala)\.`)
	stops     = regexp.MustCompile(`(?i)\.\w*(shutdown|close|stop)`)
)

// Blocked describes the threads that were shutting the node down when it was killed, one in each string.
func (f ForcedStop) Blocked() (threads []string) {
	const maxThreads, maxFrames = 3, 3
	for stack := range strings.SplitSeq(f.Threads, "\n\n") {
		thread := javaThread.FindStringSubmatch(stack)
		var frames []string
		for _, frame := range javaFrame.FindAllStringSubmatch(stack, -1) {
			if !ofRuntime.MatchString(frame[1]) {
				frames = append(frames, frame[2]+frame[3])
			}
		}
		// The main thread of a broker usually waits for the end of the shutdown.
		if thread == nil || thread[1] == "main" || !slices.ContainsFunc(frames, stops.MatchString) {
			continue
		}
		place := strings.Join(frames[:min(len(frames), maxFrames)], ", called by ")
		threads = append(threads, fmt.Sprintf("the thread %q of %s is in %s", thread[1], f.Node, place))
	}
	return threads[:min(len(threads), maxThreads)]
}
