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

// LogTail returns the last lines of a file, or the error that occurred when it was read. A broker
// that gives up logs the reason and then takes many lines to shut down. So the latest errors
// before the last lines come first, at most as many as lines.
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
