package numbered

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

// inTurn returns a message that was acknowledged before the next one was sent.
func inTurn(id int, key string) keyed {
	return keyed{id: history.ID(id), key: key, sent: 10 * id, acknowledged: 10*id + 1}
}

func (m keyed) acknowledgedAt(at int) keyed { m.acknowledged = at; return m }
func (m keyed) in(partition int) keyed      { m.partition = partition; return m }
func (m keyed) queued() keyed               { m.isQueued, m.acknowledged = true, 1000; return m }

func TestCompactionExplainsOnlyAMessageThatLaterOnesHaveReplaced(t *testing.T) {
	a1, a2, a3, b4 := inTurn(1, "a"), inTurn(2, "a"), inTurn(3, "a"), inTurn(4, "b")
	for name, tt := range map[string]struct {
		missing, stored []keyed
		want            []history.ID
	}{
		"the latest of its key remains":        {[]keyed{a1, a2}, []keyed{a3}, []history.ID{1, 2}},
		"several later ones remain":            {[]keyed{a1}, []keyed{a2, a3}, []history.ID{1}},
		"the topic is empty":                   {[]keyed{a1}, nil, nil},
		"only another key remains":             {[]keyed{a1}, []keyed{b4}, nil},
		"it was the latest of its key":         {[]keyed{a1, a3}, []keyed{a2, b4}, []history.ID{1}},
		"an earlier one remains":               {[]keyed{a2}, []keyed{a1, a3}, nil},
		"an earlier one of another key":        {[]keyed{a2}, []keyed{inTurn(1, "b"), a3}, []history.ID{2}},
		"a concurrent send remains":            {[]keyed{a2}, []keyed{a1.acknowledgedAt(25)}, []history.ID{2}},
		"a failed send remains":                {[]keyed{a2}, []keyed{a1.acknowledgedAt(0)}, []history.ID{2}},
		"an earlier one of the queue remains":  {[]keyed{a2.queued()}, []keyed{a1.queued(), a3.queued()}, nil},
		"a later one of the queue remains":     {[]keyed{a2.queued()}, []keyed{a3.queued()}, []history.ID{2}},
		"a failed one of the queue remains":    {[]keyed{a2.queued()}, []keyed{a1.queued().acknowledgedAt(0)}, []history.ID{2}},
		"it was sent beside the queue":         {[]keyed{a2}, []keyed{a1.queued()}, []history.ID{2}},
		"an earlier one in another partition":  {[]keyed{a2}, []keyed{a1, a3.in(1)}, []history.ID{2}},
		"an earlier one in all its partitions": {[]keyed{a3}, []keyed{a1, a2.in(1), inTurn(5, "a")}, nil},
	} {
		assert.Equal(t, tt.want, compacted(tt.missing, slices.Values(tt.stored)), name)
	}
}

func TestConsumerOwesACompactedMessageUntilItHandlesALaterOne(t *testing.T) {
	a1, a2, a3 := inTurn(1, "a"), inTurn(2, "a"), inTurn(3, "a")
	for name, tt := range map[string]struct {
		handled []keyed
		want    bool
	}{
		"nothing":                 {nil, false},
		"an earlier message":      {[]keyed{a1}, false},
		"an earlier, failed send": {[]keyed{a1.acknowledgedAt(0)}, false},
		"another key":             {[]keyed{a1, inTurn(3, "b")}, false},
		"a later message":         {[]keyed{a1, a3}, true},
		"a later, failed send":    {[]keyed{a3.acknowledgedAt(0)}, true},
		"a concurrent send":       {[]keyed{a1.acknowledgedAt(25)}, true},
	} {
		assert.Equal(t, tt.want, len(superseded([]keyed{a2}, slices.Values(tt.handled))) == 1, name)
	}
}
