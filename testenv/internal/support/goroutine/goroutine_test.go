package goroutine_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/support/goroutine"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

func entryAt(depth int) string {
	if depth == 0 {
		return goroutine.Entry()
	}
	return entryAt(depth - 1)
}

func TestEntryTellsATestAndItsProbesFromOtherGoroutines(t *testing.T) {
	for depth := range 200 {
		assert.Equal(t, "testing.tRunner", entryAt(depth), depth)
	}
	entries := make(chan string, 1)
	go func() { entries <- entryAt(1) }()
	other := <-entries
	assert.Contains(t, other, t.Name())
	assert.False(t, poll.RunsProbe(other))
	_, _ = poll.Until(t.Context(), poll.Options{Budget: time.Minute}, func(context.Context) error {
		entries <- entryAt(1)
		return nil
	})
	assert.True(t, poll.RunsProbe(<-entries))
}
