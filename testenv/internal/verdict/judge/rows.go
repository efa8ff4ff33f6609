package judge

import (
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// row is a subtest of Env.Run.
type row struct {
	test Test
	// name is as the case has given it, after the names of the outer rows.
	name string
	// firstSkip is the number of pending skips that precede the row.
	firstSkip int
}

// BeginRow sets the failures so far aside, so that they neither explain nor shorten the waits of a row of a table. end adds
// the row's failures to them, and restores the witness.
func (j *Judge) BeginRow(test Test, name string) (end func()) {
	outer, witness := j.row, j.witness
	earlier, ending := j.failures, j.ending
	if outer != nil {
		name = outer.name + "/" + name
	}
	j.row = &row{test: test, name: name, firstSkip: len(j.omissions.pendingSkips())}
	j.failures = failures{}
	j.ending = verdict.Result{}
	endFaults := j.faults.BeginRow()
	return func() {
		if len(j.faults.Own()) > 0 {
			j.unconfirmed = nil // A row that has ended early leaves these, and they must not fail the next one.
		}
		endFaults()
		j.row = outer
		j.witness = witness
		earlier.all = slices.Concat(earlier.all, j.failures.all)
		if test.Failed() { // After a known bug, the case itself has yet to be skipped.
			earlier.stopped = earlier.stopped || j.failures.stopped
			earlier.explained = earlier.explained || j.failures.explained
		}
		j.failures = earlier
		if ending.Verdict != "" || j.ending.Verdict == evidence.NotRun {
			j.ending = ending
		}
	}
}

// JudgeRow returns an error if the row that is running would pass without its own proof. Call it before the row's faults are
// healed.
func (j *Judge) JudgeRow() (end error) {
	j.t.Helper()
	skips := j.omissions.takeSkips(j.row.firstSkip)
	if j.row.test.Failed() || j.row.test.Skipped() || j.HasFailures() {
		return nil
	}
	if end := j.requireProofOfRow(); end != nil {
		return end
	}
	tested, _ := j.knownBad()
	for _, bad := range tested {
		if bad.Row != "" && !bad.Sometimes {
			return evidence.Environmentf(evidence.BadScenario,
				"the row %q passes, but is listed as known-bad (%s): the entry or the check is wrong", bad.Row, bad.Evidence)
		}
	}
	return j.rejectSkips(skips)
}

func (j *Judge) requireProofOfRow() (end error) {
	j.t.Helper()
	if len(j.faults.Own()) == 0 {
		return nil
	}
	if end := j.judgeRecoveries(); end != nil {
		return end
	}
	if !j.faults.Waited() { // A check after the table may follow, but the client has had no time to notice the fault.
		j.AwaitMeeting()
	}
	if end := j.requireTraffic(); end != nil {
		return end
	}
	return j.requireMeetings()
}

// current returns the row that is running, or else the test of the case.
func (j *Judge) current() Test {
	if j.row != nil {
		return j.row.test
	}
	return j.t
}

// appliesToRow reports whether an entry of KnownBad may describe a failure of the row that is running, or else of the case.
func (j *Judge) appliesToRow(bad evidence.Combination) bool {
	switch {
	case j.row == nil:
		return bad.Row == ""
	case bad.Row != "":
		return bad.Row == j.row.name
	}
	owner, isAssigned := j.rowsByEntry[bad]
	return !isAssigned || owner == j.row.test.Name()
}

// assignEntry keeps the entry that lists a failure of a row from excusing any other row.
func (j *Judge) assignEntry(f failure) {
	if j.row == nil || !f.Listed || f.Entry.Row != "" {
		return
	}
	if j.rowsByEntry == nil {
		j.rowsByEntry = map[evidence.Combination]string{}
	}
	j.rowsByEntry[f.Entry] = j.row.test.Name()
}

// rowHints returns the hint for a failure of a row that an entry of KnownBad describes, although it belongs to another row.
func (j *Judge) rowHints(f failure) []string {
	for bad := range j.rowsByEntry {
		if j.row != nil && bad.Describes(f.FailedCheck) {
			const format = "an entry of KnownBad covers one row: if this row has that bug too, add one with Row: %q"
			return []string{fmt.Sprintf(format, j.row.name)}
		}
	}
	return nil
}
