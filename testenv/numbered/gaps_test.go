package numbered

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/history"
)

func TestCompactionExplainsNoMoreMessagesThanOffsetsAreMissing(t *testing.T) {
	sent := func(id history.ID, partitions ...int) absent {
		return absent{id: id, partitions: partitions, isReplaced: true}
	}
	appended := func(id history.ID, offset int64) absent {
		return absent{id: id, at: &location{0, offset}, isReplaced: true}
	}
	other := absent{id: 9, at: &location{0, 3}}
	one, two := gaps{{{From: 3, To: 4}}, nil}, gaps{{{From: 3, To: 4}, {From: 7, To: 8}}, nil}
	for name, tt := range map[string]struct {
		gaps     gaps
		messages []absent
		// received is an offset that the consumer has got, or zero.
		received int64
		want     []history.ID
		excess   int
	}{
		"no offset is missing":          {gaps: gaps{nil}, messages: []absent{sent(1, 0)}, excess: 1},
		"each has an offset":            {gaps: two, messages: []absent{sent(1, 0), sent(2, 0)}, want: []history.ID{1, 2}},
		"one offset too few":            {gaps: one, messages: []absent{sent(1, 0), sent(2, 0)}, excess: 1},
		"another partition has them":    {gaps: two, messages: []absent{sent(1, 0), sent(2, 1)}, want: []history.ID{1}, excess: 1},
		"the key is in both partitions": {gaps: two, messages: []absent{sent(1, 0, 1), sent(2, 1)}, want: []history.ID{1, 2}},
		"another message had it":        {gaps: one, messages: []absent{other, sent(1, 0)}, excess: 1},
		"its own offset is missing":     {gaps: two, messages: []absent{appended(1, 3), appended(2, 7)}, want: []history.ID{1, 2}},
		"retention has removed it":      {gaps: two, messages: []absent{appended(1, 2)}, excess: 1},
		"it lay between two gaps":       {gaps: two, messages: []absent{appended(1, 4)}, excess: 1},
		"its offset was delivered":      {gaps: two, messages: []absent{appended(1, 3)}, received: 3, excess: 1},
		"one of two was delivered":      {gaps: two, messages: []absent{sent(1, 0), sent(2, 0)}, received: 7, excess: 1},
	} {
		explained, excess := tt.gaps.explain(tt.messages, func(at location) bool { return at.offset != tt.received })
		assert.Equal(t, tt.want, explained, name)
		assert.Equal(t, tt.excess, excess, name)
	}
}
