package check

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

func TestRetiredChecksOfAStoredHistoryAreJudgedAgain(t *testing.T) {
	for id, bug := range map[string]func(s *simulation, sent []history.ID){
		"output/no-loss":       func(s *simulation, sent []history.ID) { s.store(0, sent[1]) },
		"output/no-duplicates": func(s *simulation, sent []history.ID) { s.store(0, sent[0], sent[0], sent[1]) },
		"output/order":         func(s *simulation, sent []history.ID) { s.store(0, sent[1], sent[0]) },
	} {
		_, isRegistered := Find(id)
		require.False(t, isRegistered, id)

		s := newSimulation(history.Promises{})
		bug(s, s.send(2))
		passed := s.read().Evaluate(Check{ID: id, Rule: func(*View) []Violation { return nil }})
		s.Append(passed.Event())
		all, err := Rejudge(s.History)
		require.NoError(t, err)
		require.Equal(t, history.CheckFailed, all[0].Current().Kind, id)
		require.Equal(t, id, all[0].Current().Name)
	}
}
