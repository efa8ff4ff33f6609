package background

import (
	"context"
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestEachProbeAcceptsOnlyItsState(t *testing.T) {
	expired, cancel := context.WithCancel(t.Context())
	cancel()
	for state, want := range map[string]struct {
		results                             []error
		isPending, returns, succeeds, fails bool
	}{
		"pending":        {isPending: true},
		"succeeded":      {results: []error{nil}, returns: true, succeeds: true},
		"failed":         {results: []error{io.EOF}, returns: true, fails: true},
		"finished twice": {results: []error{io.EOF, nil}, returns: true, fails: true},
	} {
		call := NewCall()
		for _, err := range want.results {
			call.Finish(err)
		}
		assert.Equal(t, want.isPending, call.IsPending(expired) == nil, state)
		assert.Equal(t, want.returns, call.Returns(expired) == nil, state)
		assert.Equal(t, want.succeeds, call.Succeeds(expired) == nil, state)
		assert.Equal(t, want.fails, call.Fails(expired) == nil, state)
		assert.Equal(t, want.fails, call.Err() != nil, state)
	}
}

func TestProbeWaitsForTheResult(t *testing.T) {
	call := NewCall()
	go call.Finish(io.EOF)
	assert.ErrorIs(t, call.Succeeds(t.Context()), io.EOF)
}
