package judge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

// The checks in this file are about the processes of a broker. They fail only a case that has no client under test.

// JudgeStops reports the graceful stops that a step of the named fault has had to turn into kills. Call it after that step.
func (j *Judge) JudgeStops(fault string) (end error) {
	j.t.Helper()
	stops := j.leases.ForcedStops()[j.judgedStops:]
	j.judgedStops += len(stops)
	var hung []lease.ForcedStop
	for _, stop := range stops {
		obstacle := cmp.Or(stop.Obstacle, j.obstacleToBroker(fault))
		if j.c.Client.IsNone && obstacle == "" {
			hung = append(hung, stop)
		} else {
			j.LeftOut(check.BrokerStops.ID, seq.Join("; ", stop.String(), obstacle))
		}
	}
	if len(hung) == 0 {
		return nil
	}
	j.record.PreserveKilled(hung)
	err := errors.New(strings.Join(seq.Map(hung, lease.ForcedStop.String), "; "))
	return j.failBroker(check.BrokerStops, err, hung[0].Blocked())
}

// judgeFailedRestart fails the case if the error of a fault's step shows that the broker under test cannot start again.
func (j *Judge) judgeFailedRestart(fault string, err error) (end error) {
	j.t.Helper()
	if end := j.JudgeStops(fault); end != nil {
		return end
	}
	failed := lease.FailedRestart(errors.Join(context.Cause(j.scope.Context()), err))
	if failed == nil || !j.c.Client.IsNone || j.obstacleToBroker(fault) != "" {
		return nil
	}
	j.preserve()
	end = j.failBroker(check.BrokerRestarts, failed, nil)
	return cmp.Or(end, ErrStop) // No further check can run, even after a known bug.
}

// obstacleToBroker returns why even a correct broker may not stop or start in a step of the named fault, or "".
func (j *Judge) obstacleToBroker(fault string) string {
	usesLinks := slices.ContainsFunc(j.leases.All(), func(l *lease.Lease) bool { return l.Plan().UsesLinks })
	other := seq.Find(j.faults.All(), func(i *lifecycle.Injection) bool {
		sparesNodes := i.OfClient || i.OfLinks && !usesLinks
		return i.IsActive() && i.Name != fault && !sparesNodes
	})
	if other != nil {
		return fmt.Sprintf("the fault %q was active too", other.Name)
	}
	if err := j.leases.FullDisk(); err != nil {
		return err.Error()
	}
	return ""
}

// failBroker records a failure that an act of the broker has caused, so that neither a witness nor an active fault matters.
// threads say where the broker was blocked.
func (j *Judge) failBroker(failed check.Check, err error, threads []string) (end error) {
	j.t.Helper()
	defer j.reportSoFar()
	c := Check{ID: failed.ID, Once: true}
	found, end := j.classify(c, failed.Text, SeparateError{WithSymptom(failed.Symptom, err)})
	if end != nil {
		return end
	}
	blamed := verdict.Blame(verdict.FailedWait{BrokerAct: failed.Act})
	f := found[0]
	f.Kind = blamed.Kind
	f.AtFault = blamed.AtFault
	f.Responsible = blamed.Responsible
	f.Reason += blamed.Suffix
	f.Calls = threads
	f.Traffic = "" // The clients have no part in this failure.
	if end := j.addRoot(c, f); end != nil {
		return end
	}
	if !j.mayContinue(c, f) {
		return ErrStop
	}
	return nil
}
