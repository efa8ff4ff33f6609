package check

import (
	"bytes"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

// play returns a case's history of one partition, which begins with nine stored records at the offsets 0 to 8. Each step
// of the script is a word and, for most words, a number. A commit or a position may end with @ and its instance.
func play(t *testing.T, p history.Promises, script string) *simulation {
	t.Helper()
	p.AtLeastOnce = true
	s := newSimulation(p)
	s.store(0, s.send(9)...)
	ofRecords := map[string]history.Kind{"ack": history.AckSent, "acked": history.AckConfirmed, "redelivered": history.Redelivered}
	ofOffsets := map[string]history.Kind{"read": history.Committed, "told": history.Positioned, "seek": history.Sought}
	var delayed, recovered int
	for step := range strings.FieldsSeq(script) {
		step, instance, _ := strings.Cut(step, "@")
		word, number, _ := strings.Cut(step, ":")
		first, last, _ := strings.Cut(number, "..")
		n, _ := strconv.Atoi(first)
		end, _ := strconv.Atoi(last)
		span := history.Span{First: history.ID(n), N: max(n, end) - n + 1}
		commit := history.Event{Kind: history.CommitSent, Offsets: []int64{int64(n)}, Text: instance}
		switch word {
		case "handle":
			s.handle(0, ids(span)...)
		case "takeover":
			s.Append(history.Event{Kind: history.Delivered, Actor: history.Reference, Span: span})
		case "store":
			s.store(0, s.send(n)...)
		case "truncate":
			s.log[0] = s.log[0][:n]
		case "txn":
			commit.Name = history.Tentative
			fallthrough
		case "commit":
			s.Append(history.Event{Kind: history.CommitConfirmed, Ref: s.Append(commit)})
		case "send":
			delayed = s.Append(commit)
		case "confirm":
			s.Append(history.Event{Kind: history.CommitConfirmed, Ref: delayed})
		case "floor":
			s.floor()
		case "risk":
			s.add(history.CommitsAtRisk, history.Span{})
		case "recovered":
			recovered = s.Now()
			fallthrough
		case "round":
			s.Append(history.Event{Kind: history.Steady, AsOf: recovered})
		case "ack", "acked", "redelivered":
			s.add(ofRecords[word], span)
		default:
			require.Contains(t, ofOffsets, word)
			s.Append(history.Event{Kind: ofOffsets[word], Offsets: commit.Offsets, Text: instance})
		}
	}
	return s
}

func TestRulesOfCommitsOnScriptedHistories(t *testing.T) {
	const settled = "handle:1..5 commit:5 read:5 floor "
	const takenOver = "told:-1@a handle:1..5 commit:3@a told:3@b handle:4..8 "
	const handedOver = "told:-1@a handle:1..3 commit:3@a "
	// The new owner takes its position before the former owner commits the fourth record.
	const raced = handedOver + "handle:4 told:3@b commit:4@a read:4 floor "
	for name, tt := range map[string]struct {
		check  Check
		script string
		// violations is how many the rule finds.
		violations int
		isPulsar   bool
	}{
		"all is committed":                {check: ConsumerCommits, script: "handle:1..5 read:5"},
		"nothing is committed":            {check: ConsumerCommits, script: "handle:1..5 read:-1", violations: 5},
		"the group stays one behind":      {check: ConsumerCommits, script: "handle:1..5 read:4", violations: 1},
		"the position has gone back":      {check: ConsumerCommits, script: "handle:1..5 read:5 read:3", violations: 2},
		"a fault drops an attempt":        {check: ConsumerCommits, script: "handle:1..5 read:2 ack:3..5"},
		"one is passed over":              {check: ConsumerAcknowledges, script: "handle:1..5 read:2 ack:4..5", violations: 1},
		"only the latest are outstanding": {check: ConsumerAcknowledges, script: "handle:1..5 ack:1..3"},

		"an early commit hides no loss": {check: ConsumerComplete, script: "read:9 handle:1..7", violations: 2},
		"an early commit is no loss":    {check: ConsumerComplete, script: "read:9 handle:1..9"},

		"an old commit is repeated":       {check: ConsumerNoStaleCommit, script: settled + "commit:3", violations: 1},
		"it is repeated after a risk":     {check: ConsumerNoStaleCommit, script: settled + "risk commit:3", violations: 1},
		"it is repeated in a transaction": {check: ConsumerNoStaleCommit, script: settled + "txn:3 read:3", violations: 1},
		"it is rejected":                  {check: ConsumerNoStaleCommit, script: settled + "send:3"},
		"a fault has delayed it":          {check: ConsumerNoStaleCommit, script: "handle:1..5 send:3 commit:5 read:5 confirm read:3"},
		"a transaction was aborted":       {check: ConsumerNoStaleCommit, script: "handle:1..5 txn:5 txn:3 read:3"},
		"the new owner reads again":       {check: ConsumerNoStaleCommit, script: "handle:1..5 commit:5 handle:3 commit:3"},
		"the new owner drops duplicates":  {check: ConsumerNoStaleCommit, script: "told:-1 handle:1..5 told:2 commit:5 commit:3"},
		"the first position excuses none": {check: ConsumerNoStaleCommit, script: "told:-1 handle:1..5 commit:5 commit:1", violations: 1},
		"a zombie keeps committing": {
			check: ConsumerNoStaleCommit, script: settled + "handle:3 commit:3 commit:5 commit:3", violations: 1,
		},
		"an instance is a zombie": {check: ConsumerNoStaleCommit, script: takenOver + "commit:8@b commit:5@a", violations: 1},
		"it ignores its new position": {
			check: ConsumerNoStaleCommit, script: takenOver + "commit:8@b told:8@a commit:5@a", violations: 1,
		},
		"the broker fences it":              {check: ConsumerNoStaleCommit, script: takenOver + "commit:8@b send:5@a"},
		"its late commit comes first":       {check: ConsumerNoStaleCommit, script: takenOver + "commit:5@a commit:4@b"},
		"it gets the partition back":        {check: ConsumerNoStaleCommit, script: takenOver + "told:3@a commit:8@b commit:5@a"},
		"the harness has taken over":        {check: ConsumerNoStaleCommit, script: "takeover:1..5 read:5 handle:3 read:3", violations: 1},
		"only a reading shows it":           {check: ConsumerNoStaleCommit, script: "handle:1..5 read:5 read:3", violations: 1},
		"a fault has moved it":              {check: ConsumerNoStaleCommit, script: "handle:1..5 read:5 risk read:3"},
		"the group has no position":         {check: ConsumerNoStaleCommit, script: "handle:1..5 read:5 read:-1"},
		"a new record has reused an offset": {check: ConsumerNoStaleCommit, script: settled + "truncate:2 store:1 handle:10 commit:3"},

		"uncommitted ones come again":    {check: ConsumerNoRewind, script: settled + "handle:6..7 handle:6..7"},
		"committed ones come again":      {check: ConsumerNoRewind, script: settled + "handle:4..6", violations: 2},
		"a later floor hides nothing":    {check: ConsumerNoRewind, script: settled + "handle:5 floor", violations: 1},
		"a risk alone excuses nothing":   {check: ConsumerNoRewind, script: settled + "risk handle:4..5", violations: 2},
		"the fault has undone them":      {check: ConsumerNoRewind, script: settled + "risk told:3 handle:3..5", violations: 1},
		"no fault can have undone them":  {check: ConsumerNoRewind, script: settled + "told:3 handle:4..5", violations: 2},
		"the reading follows the rewind": {check: ConsumerNoRewind, script: settled + "risk handle:4 read:3", violations: 1},
		"the broker has forgotten them":  {check: ConsumerNoRewind, script: settled + "risk handle:4..5 redelivered:4..5", isPulsar: true},
		"the client has asked for them": {
			check: ConsumerNoRewind, script: settled + "risk seek:0 handle:4..5 redelivered:4..5", violations: 2, isPulsar: true,
		},
		"a seek behind a later commit": {check: ConsumerNoRewind, script: settled + "handle:6..8 seek:7 handle:7..8", violations: 1},
		"an acknowledged one comes again": {
			check: ConsumerNoRewind, script: "handle:1..2 acked:1 floor acked:2 handle:1..2", violations: 1,
		},

		"the commit follows the new position": {check: ConsumerNoRewind, script: raced + "handle:4..5"},
		"another rebalance follows too":       {check: ConsumerNoRewind, script: raced + "told:4@b floor handle:4"},
		"the commit is under way":             {check: ConsumerNoRewind, script: "handle:1..4 send:4 told:3 confirm read:4 floor handle:4"},
		"the first commit is late":            {check: ConsumerNoRewind, script: "told:-1 handle:1 told:-1 commit:1 read:1 floor handle:1"},
		"the former owner finishes its batch": {
			check: ConsumerNoRewind, script: handedOver + "told:3@b handle:4..6 commit:6@a read:6 floor handle:4..7",
		},
		"the new owner starts from the beginning": {check: ConsumerNoRewind, script: raced + "handle:1..5", violations: 3},
		"the new owner reads it twice":            {check: ConsumerNoRewind, script: raced + "handle:4 handle:4", violations: 1},
		"a stale commit sends the new owner back": {
			check: ConsumerNoRewind, script: settled + "commit:3@a told:3@b floor handle:4..5", violations: 2,
		},
		"both owners have had their turn": {
			check: ConsumerNoRewind, script: handedOver + "told:3@b handle:4 handle:4 commit:4@b read:4 floor handle:4", violations: 1,
		},
		"a restart ignores its position": {
			check: ConsumerNoRewind, script: "told:-1 told:-1 " + settled + "told:5 handle:1..5", violations: 5,
		},
		"an owner returns to its first position": {
			check: ConsumerNoRewind, script: "handle:1..9 told:9 store:2 handle:10..11 read:11 floor handle:10..11", violations: 2,
		},

		"the fault's messages repeat": {check: ConsumerDeliversOnce, script: "handle:1..3 recovered handle:1..3"},
		"they keep repeating":         {check: ConsumerDeliversOnce, script: "handle:1 recovered handle:1 handle:1", violations: 1},
		"new messages repeat":         {check: ConsumerDeliversOnce, script: "recovered store:2 handle:10..11 handle:11", violations: 1},
		"they stopped a round ago":    {check: ConsumerDeliversOnce, script: "recovered store:1 handle:10 handle:10 round"},
		"they repeat a round later":   {check: ConsumerDeliversOnce, script: "recovered store:1 handle:10 round handle:10", violations: 1},
	} {
		t.Run(name, func(t *testing.T) {
			s := play(t, history.Promises{Ledgers: tt.isPulsar}, tt.script)
			result := s.read().Evaluate(tt.check)
			assert.Len(t, result.Violations, tt.violations)

			s.Append(result.Event())
			var saved bytes.Buffer
			require.NoError(t, s.Save(&saved))
			loaded, err := history.Load(&saved)
			require.NoError(t, err)
			again, err := Rejudge(loaded)
			require.NoError(t, err)
			assert.Equal(t, result.Violations, again[0].Again.Violations)
		})
	}
}

func TestSendWithoutAResultCountsOnceALaterOneIsAcknowledged(t *testing.T) {
	s := newSimulation(history.Promises{})
	silent := s.Send(Queuing, 1)
	s.add(history.Failed, s.Send(Queuing, 1))
	s.store(0, s.Send(Queuing, 1).First)
	assert.Empty(t, s.read().Evaluate(ProducerReturns).Violations)
	s.store(0, s.send(1)...)
	s.Send(Queuing, 1)
	assert.Equal(t, []Violation{{silent.First, "1"}}, s.read().Evaluate(ProducerReturns).Violations)
}
