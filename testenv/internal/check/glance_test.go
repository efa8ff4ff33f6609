package check

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

func TestGlanceFindsAViolationWithoutListingAll(t *testing.T) {
	h := history.New(history.Promises{})
	h.Append(history.Event{Kind: history.Acknowledged, Span: h.Send(1, 3)})
	h.Append(history.Event{Kind: history.Excused, Span: history.One(1)})
	empty := Record(h, h.Now(), [][]history.Stored{nil})
	assert.Len(t, empty.Glance(TopicNoLoss).Violations, 1)
	excusing := Check{Rule: unlessHandled(lost)}
	assert.NotEmpty(t, empty.Glance(excusing).Violations, "this rule drops the first record")

	whole := Record(h, h.Now(), [][]history.Stored{{{Offset: 0, ID: 1}, {Offset: 1, ID: 2}, {Offset: 2, ID: 3}}})
	assert.Len(t, whole.Glance(ConsumerComplete).Violations, 1)
	assert.Empty(t, whole.Glance(TopicNoLoss).Violations)
}

// halfHandled returns a topic whose consumer has handled the first half of its backlog.
func halfHandled(records int) *Topic {
	h := history.New(history.Promises{AtLeastOnce: true})
	h.Append(history.Event{Kind: history.Acknowledged, Span: h.Send(history.Reference, records)})
	half := history.Span{First: 1, N: records / 2}
	h.Append(history.Event{Kind: history.Delivered, Span: half})
	h.Append(history.Event{Kind: history.Handled, Span: half})
	read := make([]history.Stored, records)
	for i := range read {
		read[i] = history.Stored{Offset: int64(i), ID: history.ID(i + 1)}
	}
	return Record(h, h.Now(), [][]history.Stored{read})
}

// attempt evaluates what a wait for a consumer does at each attempt.
func attempt(topic *Topic) (unhandled, overtaken int) {
	return len(topic.Glance(ConsumerComplete).Violations), len(topic.Query(Overtaken))
}

func TestWaitForABacklogAllocatesNothingForEachRecord(t *testing.T) {
	topic := halfHandled(10_000)
	unhandled, overtaken := attempt(topic)
	assert.Equal(t, 1, unhandled)
	assert.Zero(t, overtaken)
	assert.Less(t, testing.AllocsPerRun(5, func() { attempt(topic) }), 100.0)
}

func BenchmarkWaitForABacklog(b *testing.B) {
	topic := halfHandled(200_000)
	for b.Loop() {
		attempt(topic)
	}
}
