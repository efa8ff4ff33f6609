package check

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// retired has the checks that only stored histories name. The service's output takes the place of the topic in them.
var retired = map[string]Check{
	"output/no-loss":       {Symptom: evidence.Loss, Rule: unlessHandled(lost), Heading: "missing, although later messages have arrived"},
	"output/no-duplicates": {Symptom: evidence.Duplicates, Rule: unlessHandled(duplicated), Heading: "repeated"},
	"output/order":         {Symptom: evidence.Order, Rule: unlessHandled(storedLate), Heading: "out of order"},
}

// ofStored returns a check as the release that wrote a history with these promises has defined it. An unknown ID has no rule.
func ofStored(id string, p history.Promises) Check {
	c, isCurrent := Find(id)
	if !isCurrent {
		c = retired[id]
		c.ID = id
	}
	lenient := []string{ConsumerDeliversOnce.ID, ConsumerNoRewind.ID, ConsumerRetryOrder.ID, TopicKeyAffinity.ID}
	isEvictedCommit := id == ConsumerNoStaleCommit.ID && !p.AtLeastOnce // Claims had this ID for ConsumerNoEvictedCommit.
	if isEvictedCommit || p.Lenient && slices.Contains(lenient, id) {
		c.Level = Advisory
	}
	return c
}

// unlessHandled leaves out the records that a service is not responsible for.
func unlessHandled(rule func(*View) []Violation) func(*View) []Violation {
	return func(v *View) []Violation {
		return slices.DeleteFunc(rule(v), func(found Violation) bool { return v.Record(found.ID).Handled > 0 })
	}
}
