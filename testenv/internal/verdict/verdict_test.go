package verdict

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

func failure(claim string, entry evidence.Combination) Failure {
	listed := entry != evidence.Combination{}
	return Failure{
		FailedCheck: evidence.FailedCheck{Check: claim, Claim: claim, Listed: listed},
		Kind:        evidence.WaitFailed, AtFault: evidence.Client, Entry: entry,
	}
}

// summarize returns the parts of a result that programs read.
func summarize(r Result) string {
	text := fmt.Sprint(r.Verdict)
	for _, part := range []string{string(r.Kind), string(r.AtFault), r.Wait} {
		if part != "" {
			text += ", " + part
		}
	}
	if r.Known != nil {
		text += ", known"
	}
	if r.Fails {
		text += ", red"
	}
	return text
}

func TestVerdictOfFailedChecks(t *testing.T) {
	var (
		unknown     = failure("new", evidence.Combination{})
		open        = failure("open", evidence.Combination{Check: "open", Open: "reported"})
		fixed       = failure("fixed", evidence.Combination{Check: "fixed"})
		vague       = failure("vague", evidence.Combination{Open: "reported"})
		consequence = Failure{FailedCheck: evidence.FailedCheck{Check: "later", Follows: "open"}}
		exited      = Unproven(evidence.BrokerExited, "")
	)
	const client = "not recovered, wait-failed, client, "
	for name, c := range map[string]struct {
		failures []Failure
		ending   Result
		want     string
	}{
		"a new failure":                       {[]Failure{unknown}, Result{}, client + "new, red"},
		"an open bug":                         {[]Failure{open}, Result{}, client + "open, known"},
		"a bug that an upgrade fixes":         {[]Failure{fixed}, Result{}, client + "fixed, known, red"},
		"an open bug that names no check":     {[]Failure{vague}, Result{}, client + "vague, known, red"},
		"a new failure after an open bug":     {[]Failure{open, unknown, fixed}, Result{}, client + "new, red"},
		"a consequence of an open bug":        {[]Failure{open, consequence}, Result{}, client + "open, known"},
		"an open bug, then a broker exits":    {[]Failure{open}, exited, "environment, broker-exited, red"},
		"a new failure, then a broker exits":  {[]Failure{unknown}, exited, client + "new, red"},
		"an open bug, then a missing feature": {[]Failure{open}, NotRun(""), client + "open, known"},
	} {
		got := Decide(Facts{Failures: c.failures, Ending: c.ending, Faults: 1, Waited: true})
		assert.Equal(t, c.want, summarize(got), name)
	}
}

func TestVerdictWithoutFailedChecks(t *testing.T) {
	always, flaky := []evidence.Combination{{Check: "c"}}, []evidence.Combination{{Check: "c", Sometimes: true}}
	const proofless, beforeFault = "environment, bad-scenario, red", "environment, assertion, red"
	const asserted = "not recovered, assertion, unknown, red"
	for name, c := range map[string]struct {
		facts Facts
		want  string
	}{
		"a wait after a fault":            {Facts{Faults: 1, Waited: true}, "recovered"},
		"no wait after the fault":         {Facts{Faults: 1}, proofless},
		"a forgotten fault":               {Facts{Waited: true}, proofless},
		"NoFault and a wait":              {Facts{NoFault: true, Waited: true}, "recovered"},
		"NoFault and no wait":             {Facts{NoFault: true}, proofless},
		"an assertion before the fault":   {Facts{Failed: true, Waited: true}, beforeFault},
		"an assertion after the fault":    {Facts{Failed: true, Faults: 1}, asserted},
		"NoFault and an early assertion":  {Facts{Failed: true, NoFault: true}, beforeFault},
		"NoFault and a later assertion":   {Facts{Failed: true, NoFault: true, Waited: true}, asserted},
		"an assertion on a full disk":     {Facts{Failed: true, Faults: 1, FullDisk: errors.New("full")}, "environment, disk-full, red"},
		"a skip":                          {Facts{Skipped: true}, "not run, skipped"},
		"an early end":                    {Facts{Failed: true, Ending: Unproven(evidence.OutOfTime, "")}, "environment, out-of-time, red"},
		"a tested bug that does not show": {Facts{Faults: 1, Waited: true, Tested: always, Inferred: flaky}, "recovered, known-bad-holds, red"},
		"a flaky bug that does not show":  {Facts{Faults: 1, Waited: true, Tested: flaky}, "recovered, known"},
		"an inferred bug":                 {Facts{Faults: 1, Waited: true, Inferred: always}, "recovered"},
		"an inferred flaky bug":           {Facts{Faults: 1, Waited: true, Inferred: flaky}, "recovered, known"},
	} {
		assert.Equal(t, c.want, summarize(Decide(c.facts)), name)
	}
}

func TestBlameNeedsIndependentEvidence(t *testing.T) {
	const client = "the client"
	witness := func(o Outcome) Testimony { return Testimony{Outcome: o} }
	for name, c := range map[string]struct {
		inquiry Inquiry
		want    evidence.Blame
	}{
		"no witness":                    {Inquiry{Suspect: client}, evidence.Unknown},
		"no client":                     {Inquiry{}, evidence.Broker},
		"the witness succeeds":          {Inquiry{Suspect: client, Witness: witness(Succeeded)}, evidence.Client},
		"the witness fails too":         {Inquiry{Suspect: client, Witness: witness(FailedToo)}, evidence.Unknown},
		"an independent witness fails":  {Inquiry{Suspect: client, Witness: witness(FailedIndependently)}, evidence.Broker},
		"the witness hangs":             {Inquiry{Suspect: client, Witness: witness(Unfinished)}, evidence.Unknown},
		"the fault is active":           {Inquiry{Suspect: client, FaultActive: true}, evidence.Unknown},
		"the client panics":             {Inquiry{Suspect: client, Cause: ClientPanicked, FaultActive: true}, evidence.Client},
		"the probe panics":              {Inquiry{Suspect: client, Cause: ProbePanicked}, evidence.Unknown},
		"the broker rejects the client": {Inquiry{Suspect: client, Cause: Incompatible}, evidence.Client},
		"a call hangs during the fault": {Inquiry{Suspect: client, Hung: "Close", FaultActive: true}, evidence.Client},
		"a call hangs on a broken broker": {
			Inquiry{Suspect: client, Hung: "Close", Witness: witness(FailedIndependently)}, evidence.Broker,
		},
	} {
		assert.Equal(t, c.want, Blame(c.inquiry).AtFault, name)
	}
}
