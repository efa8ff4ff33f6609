package numbered

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/history"
)

func TestHandledMessagesAreListedAsRangesWithTheirRepeats(t *testing.T) {
	// Each step of a script takes a second. The failure comes ten seconds after the last one.
	for script, want := range map[string]string{
		"fault":                          "no message at all",
		"1 2 fault":                      "no message since the fault; the last was 2, 12s ago",
		"1 fault 2":                      "1 message since the fault: 2; the last was 2, 11s ago",
		"fault 3 1 2 7 8":                "5 messages since the fault: 1 to 3, 7 to 8; the last was 8, 11s ago",
		"1 2 fault 1 2 3":                "3 messages since the fault: 1 to 2 (again), 3; the last was 3, 11s ago",
		"1 2 3 fault 1 2 1 2 1 2":        "2 messages since the fault: 1 to 2 (3 more times); the last was 2, 11s ago",
		"fault 1 2 2 3":                  "3 messages since the fault: 1, 2 (2 times), 3; the last was 3, 11s ago",
		"fault 1 3 5 7 9 11 12 14 15 17": "10 messages since the fault: 1, 3, 5, 7, 9, 11 to 12 and 3 more; the last was 17, 11s ago",
	} {
		p := period{name: "since the fault"}
		var events []history.Event
		for step := range strings.FieldsSeq(script) {
			if id, err := strconv.Atoi(step); err == nil {
				events = append(events, history.Event{At: p.to, Span: history.One(history.ID(id))})
			} else {
				p.from = p.to
			}
			p.to += time.Second
		}
		p.to += 10 * time.Second
		assert.Equal(t, want, p.describeHandled(slices.Values(events)), script)
	}
}

func TestMissingMessagesAreCountedInFull(t *testing.T) {
	assert.Empty(t, describeMissing(nil))
	assert.Equal(t, "; 9 missing by now: 1 to 2, 4, 6, 8, 10, 12 and 2 more", describeMissing([]history.ID{1, 2, 4, 6, 8, 10, 12, 14, 15}))
}
