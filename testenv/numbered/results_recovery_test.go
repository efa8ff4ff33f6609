package numbered

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

func TestRecoveryIsTheLongestWaitOfAMessage(t *testing.T) {
	const faultEnded = 10 * time.Second
	const sent, stored, handled = history.Sent, history.Acknowledged, history.Handled
	at := func(second int, kind history.Kind, id history.ID) history.Event {
		return history.Event{At: time.Duration(second) * time.Second, Kind: kind, Span: history.One(id)}
	}
	for name, tt := range map[string]struct {
		events  []history.Event
		seconds int
	}{
		"a wait before the fault":  {[]history.Event{at(1, sent, 1), at(1, stored, 1), at(9, handled, 1)}, 0},
		"a message of the outage":  {[]history.Event{at(8, sent, 1), at(8, stored, 1), at(13, handled, 1)}, 3},
		"a late check":             {[]history.Event{at(50, sent, 1), at(50, stored, 1), at(51, handled, 1)}, 1},
		"a slow append":            {[]history.Event{at(9, sent, 1), at(15, stored, 1), at(17, handled, 1)}, 2},
		"a late response":          {[]history.Event{at(11, sent, 1), at(12, handled, 1), at(19, stored, 1)}, 1},
		"a repeat":                 {[]history.Event{at(9, sent, 1), at(11, handled, 1), at(30, handled, 1)}, 1},
		"a later stall":            {[]history.Event{at(9, sent, 1), at(11, handled, 1), at(12, sent, 2), at(19, handled, 2)}, 7},
		"a message that is absent": {[]history.Event{at(9, sent, 1), at(12, sent, 2), at(13, handled, 2)}, 1},
	} {
		assert.Equal(t, time.Duration(tt.seconds)*time.Second, longestWait(slices.Values(tt.events), faultEnded), name)
	}
}
