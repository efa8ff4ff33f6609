package servicetest

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/history"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

func TestOnlyWhatTheCluesShowIsACause(t *testing.T) {
	input := []sighting{{n: 7, stream: 1, offset: 2}}
	for _, c := range []struct {
		clues       clues
		cause, says string
	}{
		{clues{}, "", ""},
		{clues{ended: 7, committed: []int64{0, 3, 0}}, "early commit", "offset 2 of partition 1 was committed before its output was written"},
		{clues{ended: 7, committed: []int64{9, 2, 9}}, "", ""},
		{clues{ended: 7, committed: []int64{0, 3, 0}, written: map[history.ID]bool{7: true}}, "", "disappeared"},
		{clues{ended: 7, confirmed: "acknowledged"}, "early acknowledgement", "was acknowledged before"},
		{clues{ended: 6, confirmed: "acknowledged"}, "", ""},
		{clues{rejected: 7}, "dropped write", "never retried"},
		{clues{rejected: 6}, "", ""},
		{clues{rejected: 7, exited: true}, "", ""},
		{clues{rejected: 7, oneWay: true}, "one-way sends", "one-way"},
	} {
		err := c.clues.explain(errors.New("missing"), 7, input)
		var f evidence.FailedCheck
		f.AdoptCause(err)
		assert.Equal(t, c.cause, f.Cause, c.clues)
		assert.ErrorContains(t, err, c.says)
	}
}
