package servicetest

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

func TestOnlyWhatTheSignsShowIsACause(t *testing.T) {
	input := []sighting{{n: 7, stream: 1, offset: 2}}
	for _, c := range []struct {
		signs       signs
		cause, says string
	}{
		{signs{}, "", ""},
		{
			signs{ended: 7, committed: []int64{0, 3, 0}},
			"early commit", "offset 2 of partition 1 was committed before its output was written",
		},
		{signs{ended: 7, committed: []int64{9, 2, 9}}, "", ""},
		{signs{ended: 7, committed: []int64{0, 3, 0}, written: map[history.ID]bool{7: true}}, "", "disappeared"},
		{signs{ended: 7, confirmed: "acknowledged"}, "early acknowledgement", "was acknowledged before"},
		{signs{ended: 6, confirmed: "acknowledged"}, "", ""},
		{
			signs{rejected: 7},
			"dropped write", "the write of the first missing message failed during the fault, and the service did not repeat it",
		},
		{
			signs{rejected: 7, elsewhere: map[history.ID]string{7: "{in}-retry"}},
			"detour through {in}-retry", "written 1 of them to {in}-retry",
		},
		{signs{rejected: 6}, "", ""},
		{signs{rejected: 7, exited: true}, "", ""},
		{signs{rejected: 7, oneWay: true}, "one-way sends", "one-way"},
	} {
		err := c.signs.explain(errors.New("missing"), []history.ID{7}, input)
		var f evidence.FailedCheck
		f.AdoptCause(err)
		assert.Equal(t, c.cause, f.Cause, c.signs)
		assert.ErrorContains(t, err, c.says)
	}
}

func TestMessageInAnotherTopicDoesNotHideALoss(t *testing.T) {
	var f evidence.FailedCheck
	f.AdoptCause(signs{rejected: 8, elsewhere: map[history.ID]string{7: "retries"}}.explain(errors.New("missing"), []history.ID{7, 8}, nil))
	assert.Equal(t, "dropped write", f.Cause)
}

func TestHintOfAnEarlyCommitAllowsForAnOutbox(t *testing.T) {
	var f evidence.FailedCheck
	f.AdoptCause(signs{ended: 7, committed: []int64{1}}.explain(errors.New("missing"), []history.ID{7}, []sighting{{n: 7}}))
	assert.Contains(t, f.Hint, "outbox")
	assert.NotContains(t, f.Hint, "automatic")
}

func TestAdvisedOutageOutlastsTheLibrary(t *testing.T) {
	assert.Equal(t, 310*time.Second, outageThatOutlasts([]string{"apache-kafka-java 4.0.0", "confluent-kafka-python 2.16.2"}))
	assert.Zero(t, outageThatOutlasts([]string{"kgo 1.22"}))
}

func TestExcerptIsFromTheTimeOfTheLoss(t *testing.T) {
	const prefix idPrefix = "700000000"
	log := &program.Log{}
	var sent marks
	_, _ = fmt.Fprintln(log, "error at the start")
	sent.mark(log, 1)
	sent.mark(log, 2)
	_, _ = fmt.Fprint(log, strings.Repeat("busy\n", 20)+"write failed\n"+strings.Repeat("busy\n", 20)+"dropped "+prefix.id(2)+"\n")
	end := log.Size()
	_, _ = fmt.Fprintln(log, "restarted")
	assert.Contains(t, sent.around(log, 1, prefix, end), "was sent:\nwrite failed\nbusy")
	assert.Equal(t, "the service's log after 700000000000002 was sent:\ndropped 700000000000002", sent.around(log, 2, prefix, end))
}
