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
	excusing := Check{Rule: unlessExcused(lost)}
	assert.NotEmpty(t, empty.Glance(excusing).Violations, "this rule drops the first record")

	whole := Record(h, h.Now(), [][]history.Stored{{{Offset: 0, ID: 1}, {Offset: 1, ID: 2}, {Offset: 2, ID: 3}}})
	assert.Len(t, whole.Glance(ConsumerComplete).Violations, 1)
	assert.Empty(t, whole.Glance(TopicNoLoss).Violations)
}
