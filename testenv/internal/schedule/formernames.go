package schedule

import (
	"cmp"
	"strings"
)

// formerNames has the faults that released schedules name differently. Each now has the name that it has in the
// sweep, or in package testenv.
var formerNames = map[string]string{
	"topic.leader-moves":  "topic.leaders-move",
	"connections.refused": "connections.cut",
}

// CurrentName returns the action that a step's action stands for.
func CurrentName(action string) string { return cmp.Or(formerNames[action], action) }

// Spellings returns a text with the current names of faults, and with their former ones. A user's pattern may have either.
func Spellings(text string) (current, former string) {
	current, former = text, text
	for was, is := range formerNames {
		current, former = strings.ReplaceAll(current, was, is), strings.ReplaceAll(former, is, was)
	}
	return current, former
}
