package evidence

import (
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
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
	f, err := os.Open(path)
	if err != nil {
		return "(" + err.Error() + ")"
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil && info.Size() > most {
		_, _ = f.Seek(-most, io.SeekEnd)
	}
	text, err := io.ReadAll(f)
	if err != nil {
		return "(" + err.Error() + ")"
	}
	all := strings.Split(strings.TrimRight(string(text), "\n"), "\n")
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
