package results

import (
	"regexp"
	"strings"
)

// logged matches the prefix of a line that a test logged. timelineLine matches a line that testenv logged.
var logged = regexp.MustCompile(`^\s+\S+\.go:\d+: `)

var timelineLine = regexp.MustCompile(`^\s+\S+\.go:\d+: ( *\d+\.\d+s  |.* \[check \S+\]$)`)

// assertion returns the test's own output, without testenv's timeline.
func assertion(output []string) string {
	var own []string
	inTimeline := false
	for _, line := range output {
		if logged.MatchString(line) {
			inTimeline = timelineLine.MatchString(line)
		}
		if !inTimeline && !strings.HasPrefix(strings.TrimSpace(line), "--- FAIL") {
			own = append(own, line)
		}
	}
	return strings.TrimSpace(strings.Join(own, "\n"))
}
