package verdict

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

func failure(claim string, entry evidence.Combination) Failure {
	listed := entry != evidence.Combination{}
	return Failure{
		Check: claim, Claim: claim, Listed: listed,
		Kind: evidence.WaitFailed, AtFault: evidence.Client, Entry: entry,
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
		consequence = Failure{Check: "later", Follows: "open"}
		exited      = Environment(evidence.BrokerExited, "")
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
		"an open bug, then a broker exits":    {[]Failure{open}, exited, "inconclusive, broker-exited, red"},
		"a new failure, then a broker exits":  {[]Failure{unknown}, exited, client + "new, red"},
		"an open bug, then a missing feature": {[]Failure{open}, NotRun(""), client + "open, known"},
	} {
		got := Decide(Facts{Failures: c.failures, Ending: c.ending, Faults: 1, Waited: true})
		assert.Equal(t, c.want, summarize(got), name)
	}
}

func TestVerdictWithoutFailedChecks(t *testing.T) {
	always, flaky := []evidence.Combination{{Check: "c"}}, []evidence.Combination{{Check: "c", Sometimes: true}}
	const proofless, beforeFault = "inconclusive, bad-scenario, red", "inconclusive, assertion, red"
	const asserted = "not recovered, assertion, unknown, red"
	for name, c := range map[string]struct {
		facts Facts
		want  string
	}{
		"a wait after a fault":           {Facts{Faults: 1, Waited: true}, "recovered"},
		"no wait after the fault":        {Facts{Faults: 1}, proofless},
		"a forgotten fault":              {Facts{Waited: true}, proofless},
		"NoFault and a wait":             {Facts{NoFault: true, Waited: true}, "recovered"},
		"NoFault and no wait":            {Facts{NoFault: true}, proofless},
		"an assertion before the fault":  {Facts{Failed: true, Waited: true}, beforeFault},
		"an assertion after the fault":   {Facts{Failed: true, Faults: 1}, asserted},
		"NoFault and an early assertion": {Facts{Failed: true, NoFault: true}, beforeFault},
		"NoFault and a later assertion":  {Facts{Failed: true, NoFault: true, Waited: true}, asserted},
		"an assertion on a full disk":    {Facts{Failed: true, Faults: 1, FullDisk: errors.New("full")}, "inconclusive, disk-full, red"},
		"a skip":                         {Facts{Skipped: true}, "not run, skipped"},
		"an early end": {
			Facts{Failed: true, Ending: Environment(evidence.OutOfTime, "")}, "inconclusive, out-of-time, red",
		},
		"a tested bug that does not show": {
			Facts{Faults: 1, Waited: true, Tested: always, Inferred: flaky}, "recovered, known-bad-holds, red",
		},
		"a flaky bug that does not show": {Facts{Faults: 1, Waited: true, Tested: flaky}, "recovered, known"},
		"an inferred bug":                {Facts{Faults: 1, Waited: true, Inferred: always}, "recovered"},
		"an inferred flaky bug":          {Facts{Faults: 1, Waited: true, Inferred: flaky}, "recovered, known"},
	} {
		assert.Equal(t, c.want, summarize(Decide(c.facts)), name)
	}
}

func TestSideIsNamedOnlyOnDirectEvidence(t *testing.T) {
	const client, broker, nobody = evidence.Client, evidence.Broker, evidence.Unknown
	// Each row lists who is blamed if the witness is not asked, succeeds, succeeds elsewhere, fails too, fails
	// independently, or hangs.
	type sides = [6]evidence.Blame
	always := func(b evidence.Blame) sides { return sides{b, b, b, b, b, b} }
	for name, c := range map[string]struct {
		wait FailedWait
		want sides
	}{
		"only a witness":          {FailedWait{}, sides{nobody, client, nobody, nobody, broker, nobody}},
		"an active fault":         {FailedWait{FaultActive: true}, sides{nobody, client, nobody, nobody, broker, nobody}},
		"a panic of the probe":    {FailedWait{ProbePanicked: true}, sides{nobody, client, nobody, nobody, broker, nobody}},
		"a panic of the client":   {FailedWait{ClientPanicked: true, Listed: broker}, always(client)},
		"an incompatible client":  {FailedWait{Incompatible: true}, always(client)},
		"an obstacle":             {FailedWait{Obstacle: "no broker", Omission: "no commit"}, always(nobody)},
		"a seek":                  {FailedWait{ClientAct: "seek", Unexplained: "rejected"}, always(client)},
		"a replay":                {FailedWait{BrokerAct: "replay"}, always(broker)},
		"a rejection":             {FailedWait{Unexplained: "busy"}, sides{nobody, nobody, nobody, nobody, broker, nobody}},
		"an omission":             {FailedWait{Omission: "no commit"}, sides{client, client, client, client, broker, client}},
		"a hang":                  {FailedWait{Hung: "Close", FaultActive: true}, sides{client, client, client, nobody, broker, nobody}},
		"a known bug of a broker": {FailedWait{Listed: broker}, always(broker)},
		"a known bug of a client": {
			FailedWait{Listed: client, Unexplained: "rejected"}, sides{client, client, client, client, broker, client},
		},
	} {
		for outcome, want := range c.want {
			q := c.wait
			q.Suspect, q.Witness.Outcome = "the client", Outcome(outcome)
			found := Blame(q)
			assert.Equal(t, want, found.AtFault, "%s, outcome %d", name, outcome)
			assert.NotContains(t, found.Responsible, "may be at fault")
		}
	}
	assert.Equal(t, broker, Blame(FailedWait{}).AtFault, "no client takes part")
}

func TestAccusationStatesItsEvidence(t *testing.T) {
	witness := func(o Outcome) WitnessResult {
		return WitnessResult{Outcome: o, Claim: "a fresh client sends", Err: errors.New("timeout")}
	}
	for want, q := range map[string]FailedWait{
		"the client: the panic came from a call into it":           {ClientPanicked: true},
		"the client: it has sought":                                {Signs: Signs{ClientAct: "it has sought"}},
		"the client: it has stopped":                               {Signs: Signs{Omission: "it has stopped"}},
		"the client: on the same broker, a fresh client sends":     {Witness: witness(Succeeded)},
		"the client: this failure is a known bug of its release":   {Listed: evidence.Client},
		"the client: the call Close hangs, which no fault excuses": {Hung: "Close"},
		"the client: this broker does not support its requests; upgrade the client, or choose another release of the broker": {
			Incompatible: true,
		},
		"the broker: it has replayed":                            {Signs: Signs{BrokerAct: "it has replayed"}},
		"the broker: this failure is a known bug of its release": {Listed: evidence.Broker},
		"the broker: an independent client fails too (expected: a fresh client sends; observed: timeout)": {
			Witness: witness(FailedIndependently),
		},
	} {
		q.Suspect = "the client"
		assert.Equal(t, want, Blame(q).Responsible)
	}
	assert.Equal(t, "the broker: no client under test takes part", Blame(FailedWait{}).Responsible)
}
