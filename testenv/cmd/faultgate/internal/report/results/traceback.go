package results

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
)

var (
	// crashLine starts the runtime's report of a panic, a fatal error or a crash in C code.
	crashLine = regexp.MustCompile(`^(panic|fatal error|SIG(SEGV|ABRT|BUS|FPE|ILL|QUIT|TRAP|SYS)): `)
	// outOfMemory matches the first line of a crash that the machine may have caused.
	outOfMemory = regexp.MustCompile(`^(ended with signal: killed|fatal error: (runtime: )?(out of memory|cannot allocate memory))`)
)

// timedOut starts the report of a process that has exceeded the time limit of go test.
const timedOut = "panic: test timed out"

// traceback is the runtime's report of a crash.
type traceback struct {
	// lines run from the message to the end of the crashed goroutine's stack.
	lines []string
	// test and schedule are the goroutine's test and episode according to its labels, or empty.
	test, schedule string
	// frames exclude the standard library. The innermost is first.
	frames []frame
	// onTestGoroutine reports whether package testing started the goroutine.
	onTestGoroutine bool
}

type frame struct{ function, position string }

// parseTraceback parses the output of a process, starting at a crashLine.
func parseTraceback(lines []string) traceback {
	tb := traceback{lines: lines}
	// Goroutine 0 is the system stack, on which C code runs. A thread that C started has no other.
	first := slices.IndexFunc(lines, func(line string) bool {
		return strings.HasPrefix(line, "goroutine ") && !strings.HasPrefix(line, "goroutine 0 ")
	})
	if first < 0 || slices.Contains(lines[:first], "non-Go function") && !strings.Contains(lines[first], "[syscall") {
		return tb
	}
	tb.test = label(lines[first], panicking.TestLabel)
	tb.schedule = label(lines[first], schedule.Label)
	end := first + 1
	for ; end < len(lines) && lines[end] != "" && !strings.HasPrefix(lines[end], "FAIL\t"); end++ {
		position, isPosition := strings.CutPrefix(lines[end], "\t")
		function := strings.TrimPrefix(lines[end-1], "created by ")
		tb.onTestGoroutine = tb.onTestGoroutine || strings.HasPrefix(function, "testing.tRunner")
		if isPosition && !inStandardLibrary(function, position) {
			position, _, _ = strings.Cut(position, " +0x")
			tb.frames = append(tb.frames, frame{strings.ReplaceAll(function, "%2e", "."), path.Base(position)})
		}
	}
	tb.lines = lines[:end]
	if strings.HasPrefix(lines[0], "panic: "+panicking.BusyLoop) {
		tb.frames = nil // they belong to the goroutine that detected the loop
	}
	return tb
}

// label returns a label's value in a goroutine's header, or "". Go quotes a key or a value only if it has characters
// other than letters, digits, dots, slashes and underscores.
func label(header, key string) string {
	m := regexp.MustCompile(`[{ ]"?` + regexp.QuoteMeta(key) + `"?: (?:("(?:[^"\\]|\\.)*")|([\w./]+))`).FindStringSubmatch(header)
	if m == nil {
		return ""
	}
	quoted, _ := strconv.Unquote(m[1])
	return quoted + m[2]
}

func (f frame) in(module string) bool {
	return strings.HasPrefix(f.function, module+"/") || strings.HasPrefix(f.function, module+".")
}

// site returns where the crash happened, "sink.go:120", or "".
func (tb traceback) site() string {
	if len(tb.frames) == 0 {
		return ""
	}
	return tb.frames[0].position
}

// inHarness reports whether testenv crashed on one of its own goroutines. Its proxy decodes frames with kmsg.
func (tb traceback) inHarness() bool {
	return len(tb.frames) > 0 && !tb.onTestGoroutine && seq.All(tb.frames, func(f frame) bool {
		return f.in("github.com/twmb/franz-go/pkg/kmsg") ||
			f.in("github.com/brokerfault/brokerfault/testenv") && !strings.Contains(f.position, "_test.go:")
	})
}

// inClient reports whether the stack passes through a cell's client or a library that it wraps. In a conformance suite,
// all code that starts goroutines belongs to the harness or to the client.
func (tb traceback) inClient(c *Cell) bool {
	modules := append(strings.Fields(c.BuiltOn), c.Client)
	inSuite := c.ClaimID != "" || c.IsSweep() || c.Trial() != ""
	if inSuite && !tb.onTestGoroutine {
		return true
	}
	return slices.ContainsFunc(tb.frames, func(f frame) bool { return slices.ContainsFunc(modules, f.in) })
}

// standardRoots are the first elements of the standard library's import paths.
const standardRoots = `archive|bufio|bytes|cmp|compress|container|context|crypto|database|debug|embed|encoding|errors|expvar|flag|fmt|` +
	`go|hash|html|image|index|internal|io|iter|log|maps|math|mime|net|os|path|plugin|reflect|regexp|runtime|simd|slices|sort|strconv|` +
	`strings|structs|sync|syscall|testing|text|time|unicode|unique|unsafe|uuid|vendor|weak`

var (
	// standardFunction matches a function of such a package, or one without a package, such as panic.
	standardFunction = regexp.MustCompile(`^(?:(?:` + standardRoots + `)(?:/|\.[^/(]*(?:\(|$))|\w+(?:\(|$))`)
	// standardFile matches a position in GOROOT, which -trimpath leaves out.
	standardFile = regexp.MustCompile(`(?:^|/src/)(?:` + standardRoots + `)/`)
)

// inStandardLibrary reports whether a frame belongs to Go itself. An import path without a dot is no proof of that,
// because the path of a local module needs no dot either.
func inStandardLibrary(function, position string) bool {
	if strings.HasPrefix(path.Base(position), "_testmain.go:") {
		return true
	}
	isGenerated := strings.HasPrefix(position, "<autogenerated>")
	return standardFunction.MatchString(function) && (isGenerated || standardFile.MatchString(position))
}
