package evidence

import (
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/system/logfile"
)

var errorLevel = regexp.MustCompile(`\b(ERROR|FATAL)\b`)

// isComplaint reports whether a line of a Java program's log reports an error. The unanchored pattern
// is too slow to try on every line.
func isComplaint(line string) bool {
	return thrown.MatchString(line) || (strings.Contains(line, "ERROR") || strings.Contains(line, "FATAL")) && errorLevel.MatchString(line)
}

// LogTail returns the last lines of a file, or the read error. It prepends at most as many earlier error lines, because
// a failing broker logs the reason and then many lines of shutdown.
func LogTail(path string, lines int) string {
	const most = 256 << 10
	text, err := logfile.ReadFrom(path, max(0, logfile.Size(path)-most))
	if err != nil {
		return "(" + err.Error() + ")"
	}
	all := strings.Split(strings.TrimRight(text, "\n"), "\n")
	end := max(0, len(all)-lines)
	var words []string
	for _, line := range slices.Backward(all[:end]) {
		if len(words) < lines && isComplaint(line) && !slices.Contains(words, line) {
			words = append(words, line)
		}
	}
	slices.Reverse(words)
	if len(words) > 0 {
		words = append(words, "...")
	}
	return strings.Join(append(words, all[end:]...), "\n")
}

var (
	outOfMemory = regexp.MustCompile(`(Terminating|Aborting) due to java\.lang\.OutOfMemoryError.*|java\.lang\.OutOfMemoryError: .*|` +
		`There is insufficient memory for the Java Runtime.*`)
	killed = regexp.MustCompile(`^(signal: killed|exit status 137)$`)
)

// ExitReason explains how a JVM exited, if its exit status or the end of its log shows that it
// ran out of memory or was killed from outside. Otherwise it returns an empty string.
func ExitReason(how error, lastWords string) string {
	if line := outOfMemory.FindString(lastWords); line != "" {
		return "it ran out of memory: " + strings.TrimSpace(line)
	}
	switch {
	case how == nil:
		return ""
	// This is the exit status of -XX:+ExitOnOutOfMemoryError.
	case how.Error() == "exit status 3":
		return "a JVM that runs out of memory ends so"
	case killed.MatchString(how.Error()):
		return "it was killed from outside, by the kernel for want of memory if nobody else did it"
	}
	return ""
}
