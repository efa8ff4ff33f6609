package monitor

import (
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// Suspect is the client of a case. Unlike the clients of a claim it has no [Owner], because the case creates it. Its
// goroutines are therefore those of the test that run its code.
type Suspect struct {
	// Test is the name of the test.
	Test string
	// Modules are the paths of the client's library, and of a wrapper around it.
	Modules []string
	// Caller is the function through which the harness makes a single call of the client.
	Caller string
	// IsOfService reports whether a frame is in the packages of the user's service, which may have the client's handler.
	IsOfService func(runtime.Frame) bool
}

// RunningIn maps the client's outermost function to its innermost one, for each goroutine that was interrupted in the
// client's code. own has the goroutines that the client has started, and the harness's calls of the client. called has
// all other goroutines, whose stacks do not show whether the client loops or the case keeps calling it.
func (s Suspect) RunningIn(profile string) (own, called map[string]string) {
	own = map[string]string{}
	called = map[string]string{}
	for _, stack := range seq.Filter(StacksOfTest(profile, s.Test), Stack.runs) {
		frames := s.framesOf(stack)
		known := seq.Filter(frames, func(f frame) bool { return f.isOfCase || s.owns(f) })
		if len(known) == 0 || known[0].isOfCase {
			continue
		}
		inside := seq.Filter(known, func(f frame) bool { return !f.isOfCase })
		function := path.Base(inside[len(inside)-1].function)
		location := known[0].String()
		// A closure of an inlined function is named after the caller's package, so only its file shows whose it is.
		entry := frames[len(frames)-1]
		isStartedByClient := slices.ContainsFunc(inside, func(f frame) bool { return path.Dir(f.line) == path.Dir(entry.line) })
		switch {
		case slices.ContainsFunc(frames, func(f frame) bool { return f.function == s.Caller }):
			own["a call of "+function] = location
		case isStartedByClient && len(inside) == len(known):
			own[path.Base(entry.function)] = location
		default:
			called["the case's call of "+function] = location
		}
	}
	return own, called
}

func (s Suspect) owns(f frame) bool {
	return slices.ContainsFunc(s.Modules, func(module string) bool {
		return strings.HasPrefix(f.function, module+"/") || strings.HasPrefix(f.function, module+".")
	})
}

// frame is a function, with the file and the line that it has reached.
type frame struct {
	function, line string
	// isOfCase says that the function is in a test, or in the service outside the client.
	isOfCase bool
}

func (f frame) String() string { return path.Base(f.function) + " at " + path.Base(f.line) }

// framesOf leaves out the frames of the runtime, and those of package sync, because [sync.WaitGroup.Go] does not say who
// has started a goroutine.
func (s Suspect) framesOf(stack Stack) (frames []frame) {
	for _, f := range stack.Frames() {
		if !strings.HasPrefix(f.Function, "runtime.") && !strings.HasPrefix(f.Function, "sync.") {
			// The linker escapes the dots in the last element of a package's path.
			next := frame{function: strings.ReplaceAll(f.Function, "%2e", "."), line: fmt.Sprintf("%s:%d", f.File, f.Line)}
			next.isOfCase = strings.HasSuffix(f.File, "_test.go") || !s.owns(next) && s.IsOfService(f)
			frames = append(frames, next)
		}
	}
	return frames
}
