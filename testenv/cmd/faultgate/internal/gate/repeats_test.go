package gate

import (
	"fmt"
	"math"
	"math/bits"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// runOfLetter returns the run that a letter stands for.
func runOfLetter(letter byte) results.Cell {
	stall := evidence.FailedCheck{Check: "consumer/resumes", Symptom: evidence.Stall, Reason: "no record came"}
	loss := evidence.FailedCheck{Check: "topic/stored", Symptom: evidence.Loss, Reason: "5 records are lost"}
	known := stall
	known.Listed = true
	fails := func(checks ...evidence.FailedCheck) results.Cell {
		return results.Cell{Verdict: evidence.NotRecovered, Result: "fail", FailedChecks: checks, Reason: checks[0].Reason}
	}
	took := func(ms int64) evidence.Details {
		return evidence.Details{Faults: []evidence.Span{{Name: "the topic is recreated", FromMS: 500, ToMS: 500 + ms}}}
	}
	c := map[byte]results.Cell{
		'.': {Verdict: evidence.Recovered},
		'~': {Verdict: evidence.Recovered, Sometimes: stall.Check},
		'w': {Verdict: evidence.Recovered, Warnings: []evidence.FailedCheck{{Check: "producer/closes", Symptom: evidence.Stall, Reason: "it hangs", Warning: true}}},
		'b': {Verdict: evidence.Environment, ReasonKind: evidence.BeforeFault},
		'e': {Verdict: evidence.Environment},
		'h': {Verdict: evidence.Environment, ReasonKind: evidence.HarnessFailed},
		'a': {Verdict: evidence.Environment, ReasonKind: evidence.Asserted},
		'f': {Verdict: evidence.Recovered, Details: took(2_000)},
		'o': {Verdict: evidence.NotRecovered, FailedChecks: []evidence.FailedCheck{loss}, Details: took(37_000)},
		'O': {Verdict: evidence.NotRecovered, FailedChecks: []evidence.FailedCheck{loss}, Details: took(2_000)},
		'n': {Verdict: evidence.NotRun},
		'C': fails(known, evidence.FailedCheck{Check: evidence.ScenarioCheck, Symptom: evidence.Panic, Follows: stall.Check}),
		's': fails(stall),
		'l': fails(loss),
		'd': fails(evidence.FailedCheck{Check: stall.Check, Symptom: evidence.Duplicates}),
		'v': fails(evidence.FailedCheck{Check: loss.Check, Symptom: evidence.Violation}),
		'p': fails(evidence.FailedCheck{Check: "producer/closes", Symptom: evidence.Panic}),
		'P': fails(evidence.FailedCheck{Check: "client/closes", Symptom: evidence.Panic}),
		'x': fails(evidence.FailedCheck{Check: evidence.ScenarioCheck, Symptom: evidence.Panic}),
		'A': fails(evidence.FailedCheck{Check: evidence.ScenarioCheck, Symptom: evidence.Violation}),
		'k': fails(known),
		'L': fails(known, loss),
		'c': fails(known, evidence.FailedCheck{Check: "consumer/commits", Symptom: evidence.Stall, Follows: stall.Check}),
	}[letter]
	c.Case = "orders/one"
	return c
}

// settle repeats as the gate does, with one letter for each run.
func settle(base, head string, shared ...SharedBug) (c *Comparison, runs int) {
	return settleWith(Policy{Base: "old", Head: "new", Shared: shared}, base, head)
}

func settleWith(p Policy, base, head string) (c *Comparison, runs int) {
	b, h := results.NewReport(), results.NewReport()
	for ; c == nil || len(c.Needs.Repeats) > 0; runs++ {
		b.Cells, h.Cells = append(b.Cells, runOfLetter(base[runs])), append(h.Cells, runOfLetter(head[runs]))
		c = Decide(Results{Base: b, Head: h}, p)
	}
	return c, runs
}

func TestGateRepeatsUntilTheDecisionIsSettled(t *testing.T) {
	const lost = "; only the head has a loss or a phantom in orders/one"
	for name, test := range map[string]struct{ base, head, decision, closing string }{
		"both pass":                          {".", ".", "allow", "1 unchanged"},
		"a new warning":                      {"...", "www", "block", "1 regressed"},
		"a single warning":                   {".....", "w....", "allow", "1 unchanged"},
		"an old warning":                     {"w", "w", "allow", "1 unchanged"},
		"a fix":                              {"s", ".", "allow", "1 fixed"},
		"a deterministic stall":              {"...", "sss", "block", "1 regressed"},
		"a frequent stall":                   {".....", "s.s.s", "block", "1 regressed"},
		"an occasional stall":                {".....", "s..s.", "undecided", "1 inconclusive"},
		"a single stall":                     {".....", "s....", "allow", "1 flaky"},
		"a single violation":                 {".....", "v....", "allow", "1 seen once"},
		"equally flaky":                      {".s", "s.", "allow", "1 failing on both sides"},
		"sometimes becomes always":           {"~~~~", "ssss", "block", "1 regressed"},
		"sometimes stays sometimes":          {"~~~", "s..", "allow", "1 flaky"},
		"loss":                               {"...", "lll", "block", "1 regressed"},
		"a single loss":                      {".....", "l....", "undecided", "1 seen once" + lost},
		"a single panic":                     {".....", "p....", "allow", "1 seen once"},
		"a rare loss of both":                {"..l", "l..", "allow", "1 failing on both sides"},
		"a loss that recurs once":            {".....", "l.l..", "undecided", "1 inconclusive" + lost},
		"the harness fails once":             {"..", "h.", "allow", "1 unchanged"},
		"the harness keeps failing":          {"...", "hhh", "undecided", "1 inconclusive"},
		"the set-up fails once":              {"..", "a.", "allow", "1 unchanged"},
		"the set-up keeps failing":           {"...", "aaa", "undecided", "1 inconclusive"},
		"a loss in an overlong fault":        {"ff", "of", "allow", "1 unchanged"},
		"the head makes it overlong":         {"fff", "ooo", "block", "1 regressed"},
		"loss in a repeat":                   {".s..", "slll", "block", "1 regressed"},
		"a panic surfaces elsewhere":         {"p", "P", "undecided", "1 failing on both sides; " + nothingPassed},
		"a known stall":                      {"k", "k", "allow", "1 failing on both sides"},
		"loss behind it":                     {"kkk", "LLL", "block", "1 regressed"},
		"another symptom":                    {"kkk", "ddd", "block", "1 regressed"},
		"another symptom than sometimes":     {"~~~", "ddd", "block", "1 regressed"},
		"a milder symptom":                   {"d", "k", "allow", "1 failing on both sides"},
		"a consequence varies":               {"k", "c", "allow", "1 failing on both sides"},
		"a new symptom follows":              {"kkkk", "CCCC", "block", "1 regressed"},
		"the cause is new as well":           {"...", "ccc", "block", "1 regressed"},
		"a shared loss in an overlong fault": {"O", "o", "undecided", "1 failing on both sides; " + nothingPassed},
		"the base lacks the feature":         {"n", "k", "allow", "1 known failure"},
		"a new feature has an unknown bug":   {"n", "s", "undecided", "1 failing without a base"},
		"head never starts":                  {"..", "bb", "block", "1 regressed"},
		"base never starts":                  {"bb", "..", "allow", "1 fixed"},
		"one false start":                    {"...", "b..", "allow", "1 flaky"},
		"neither starts":                     {"bb", "bb", "undecided", "1 inconclusive"},
		"a repeat has no verdict":            {".e..", "ssss", "block", "1 regressed"},
		"a single stall in too few runs":     {".....", "s..ee", "undecided", "1 inconclusive"},
		"nothing passes":                     {"s", "s", "undecided", "1 failing on both sides; " + nothingPassed},
	} {
		t.Run(name, func(t *testing.T) {
			c, runs := settle(test.base, test.head)
			require.Len(t, test.head, runs)
			require.Equal(t, test.decision, c.Decision())
			require.Equal(t, test.closing, c.Closing())
		})
	}
}

func TestLossThatBothVersionsAreKnownForBlocksOnlyIfItIsMoreFrequent(t *testing.T) {
	for _, test := range []struct {
		bug            SharedBug
		head, decision string
	}{
		{SharedBug{Check: "topic/no-loss"}, "ll.l.", "allow"},
		{SharedBug{Check: "topic/no-loss"}, "lllll", "block"},
		{SharedBug{Check: "topic/no-loss"}, "l....", "allow"},
		{SharedBug{Check: "consumer/complete"}, "l....", "undecided"},
		{SharedBug{Check: "consumer/complete"}, "ll.l.", "block"},
		{SharedBug{Check: "topic/no-loss", Client: "another"}, "ll.l.", "block"},
	} {
		c, _ := settle(".....", test.head, test.bug)
		require.Equal(t, test.decision, c.Decision(), test)
	}
}

func TestHeadThatNoLongerCrashesIsWorseOnlyIfItHarmsData(t *testing.T) {
	for _, test := range []struct {
		base, head string
		want       Kind
	}{
		{"xxx", "vvv", failingOnBoth},
		{"xxx", "sss", failingOnBoth},
		{"xxx", "lll", Regressed},
		{"x..", "sss", Regressed},
		{"ppp", "sss", Regressed},
		{"AAA", "sss", inconclusive},
	} {
		c, _ := settle(test.base, test.head)
		require.Equal(t, test.want, c.Changes[0].Label(), test)
	}
}

func TestIntermittentBugThatIsListedForBothSidesCostsOneRunOfEach(t *testing.T) {
	listed := map[string]bool{"orders/one": true}
	for name, test := range map[string]struct {
		base, head byte
		listed     map[string]bool
		repeated   bool
	}{
		"listed for both":         {'~', 'k', listed, false},
		"without a time limit":    {'~', 'k', nil, true},
		"not listed for the base": {'.', 'k', listed, true},
		"not listed for the head": {'~', 's', listed, true},
		"with a new symptom":      {'~', 'L', listed, true},
	} {
		b, h := results.NewReport(), results.NewReport()
		b.Cells, h.Cells = append(b.Cells, runOfLetter(test.base)), append(h.Cells, runOfLetter(test.head))
		c := Decide(Results{Base: b, Head: h}, Policy{ListedForBoth: test.listed})
		require.Equal(t, test.repeated, len(c.Needs.Repeats) > 0, name)
		require.False(t, c.Blocks(), name)
	}
}

func TestLossThatDoesNotRecurIsShownAndBlocksOnlyIfStrict(t *testing.T) {
	b, h := results.NewReport(), results.NewReport()
	for _, letter := range []byte("kLkkk") {
		b.Cells, h.Cells = append(b.Cells, runOfLetter('k')), append(h.Cells, runOfLetter(letter))
	}
	c := Compare("old", "new", b, h)
	require.Equal(t, "undecided", c.Decision())
	c.Strict = true
	require.Equal(t, "block", c.Decision())
	require.Contains(t, c.Changes[0].Reason(), "5 records are lost")
	require.Contains(t, fmt.Sprint(c.Changes[0].Checks), "loss in topic/stored: base 0 of 5 runs, head 1 of 5")
}

// chanceOfABlock weights all 1024 sequences of five runs on each side by their probability, if both sides have a
// failure at the same rate.
func chanceOfABlock(p Policy, failure byte, rate float64) (chance float64) {
	for sequence := range uint(1 << 10) {
		letters := make([]byte, 10)
		for i := range letters {
			letters[i] = []byte{'.', failure}[sequence>>i&1]
		}
		if c, _ := settleWith(p, string(letters[:5]), string(letters[5:])); c.Blocks() {
			failures := float64(bits.OnesCount(sequence))
			chance += math.Pow(rate, failures) * math.Pow(1-rate, 10-failures)
		}
	}
	return chance
}

var listedForHead = Policy{ListedForHead: map[string]bool{"orders/one": true}}

// docs/reference/gate.md has the figures for an unlisted failure. The others are for a failure that is wrongly listed as always
// failing with the head alone.
func TestEquallyFlakyCaseRarelyBlocks(t *testing.T) {
	for failure, want := range map[byte]string{'s': "0.33 %, at worst 3.3 %", 'k': "0.96 %, at worst 7.2 %"} {
		worst := 0.0
		for _, rate := range []float64{0.3, 0.4, 0.45, 0.5, 0.7} {
			worst = max(worst, chanceOfABlock(listedForHead, failure, rate))
		}
		require.Equal(t, want, fmt.Sprintf("%.2f %%, at worst %.1f %%", 100*chanceOfABlock(listedForHead, failure, 0.1), 100*worst))
	}
}

func TestOnlyAFailureThatIsListedForTheHeadAloneNeedsNoThirdRun(t *testing.T) {
	for name, test := range map[string]struct {
		policy               Policy
		base, head, decision string
	}{
		"as listed":                 {listedForHead, "..", "kk", "block"},
		"another failure":           {listedForHead, "...", "sss", "block"},
		"also listed for the base":  {Policy{}, "...", "kkk", "block"},
		"not in every run":          {listedForHead, ".....", "k.k..", "undecided"},
		"the base has it too":       {listedForHead, ".kkk", "kkkk", "allow"},
		"the base has it sometimes": {listedForHead, "~~~~", "kkkk", "block"},
	} {
		c, runs := settleWith(test.policy, test.base, test.head)
		require.Equal(t, test.decision, c.Decision(), name)
		require.Len(t, test.head, runs, name)
	}
}

func TestStoppedComparisonDoesNotCountAStallWhoseRepeatsWereCutShort(t *testing.T) {
	c := Compare("old", "new", &results.Report{Cells: []results.Cell{runOfLetter('.')}}, &results.Report{Cells: []results.Cell{runOfLetter('s')}})
	c.stop()
	require.Equal(t, Unconfirmed, c.Changes[0].Kind)
}

func TestStallIsUnconfirmedIfAnotherRegressionEndsItsRepeats(t *testing.T) {
	other := func(letter byte) results.Cell {
		c := runOfLetter(letter)
		c.Case, c.Test = "orders/other", "TestOther"
		return c
	}
	c := Compare("old", "new", &results.Report{Cells: []results.Cell{runOfLetter('.'), other('.'), other('.'), other('.')}},
		&results.Report{Cells: []results.Cell{runOfLetter('s'), other('l'), other('l'), other('l')}})
	require.Equal(t, []Kind{Regressed, Unconfirmed}, []Kind{c.Changes[0].Kind, c.Changes[1].Kind})
	require.Empty(t, c.Needs.Repeats)
}

func TestQuickComparisonRepeatsAFailureBeforeTheFault(t *testing.T) {
	b, h := results.NewReport(), &results.Report{Cells: []results.Cell{runOfLetter('b')}}
	require.Equal(t, []string{"orders/one"}, Decide(Results{Base: b, Head: h}, Policy{Base: "old", Head: "new", Quick: true}).Needs.Repeats)
	b.Cells, h.Cells = append(b.Cells, runOfLetter('.')), append(h.Cells, runOfLetter('b'))
	c := Decide(Results{Base: b, Head: h}, Policy{Base: "old", Head: "new", Quick: true})
	require.Empty(t, c.Needs.Repeats)
	require.True(t, c.Blocks())
}

func TestUntestedClientIsNeverAllowed(t *testing.T) {
	for head, want := range map[string]int{".": results.ExitEnvironment, "lll": results.ExitFailed} {
		c, _ := settle("...", head)
		c.Untested = []Untested{{"sarama", "v1.0.0", "v1.1.0", "too old"}}
		require.Equal(t, want, c.ExitCode())
		for _, text := range []string{strings.Join(c.Remarks(), "\n"), c.Closing()} {
			require.Contains(t, text, "not tested: sarama v1.0.0 to v1.1.0")
		}
		require.Contains(t, strings.Join(c.Remarks(), "\n"), "too old")
	}
}

func TestWarningNeedsABase(t *testing.T) {
	r, cell := results.NewReport(), runOfLetter('w')
	cell.ClaimID, cell.Subject = "one", "bus"
	r.Cells = []results.Cell{cell}
	require.Equal(t, []string{"orders/one"}, needingBase(r))
}

func TestInterruptedRepeatsConfirmNothing(t *testing.T) {
	for _, letter := range []byte("sl") {
		b := &results.Report{Cells: []results.Cell{runOfLetter('.'), runOfLetter('.')}}
		h := &results.Report{Cells: []results.Cell{runOfLetter(letter), runOfLetter('e')}, Interrupted: true}
		require.Equal(t, "undecided", Compare("old", "new", b, h).Decision())
	}
}

func TestOptionalCaseWhoseSetUpKeepsFailingIsNotDroppedAtTheLimit(t *testing.T) {
	for head, changes := range map[string]int{"hhh": 0, "aaa": 1} {
		c, _ := settle("...", head)
		c.endAtLimit(Limit{Groups: []Group{{Cases: results.Catalogue{{Case: "orders/one"}}}}})
		require.Len(t, c.Changes, changes, head)
	}
}

func TestFindingOfAFeatureThatTheBaseLacksIsAKnownFailure(t *testing.T) {
	r := Results{Base: &results.Report{Cells: []results.Cell{runOfLetter('n')}}, Head: &results.Report{Cells: []results.Cell{runOfLetter('s')}}}
	c := Decide(r, Policy{AddedBugs: []string{"orders/one"}})
	require.Equal(t, "allow: 1 known failure", c.Decision()+": "+c.Closing())
}

func TestUnsettledFailureOfAnOptionalTestDecidesOnlyIfItLooksLikeARegression(t *testing.T) {
	for _, test := range []struct {
		base, head       string
		required, strict bool
		decision         string
	}{
		{head: "s", decision: "allow"},
		{base: "..", head: "s.", decision: "allow"},
		{base: ".", head: "s", decision: "undecided"},
		{base: "...", head: "s.s", decision: "undecided"},
		{head: "s", required: true, decision: "undecided"},
		{head: "s", strict: true, decision: "undecided"},
	} {
		runs := func(letters string) *results.Report {
			r := results.NewReport()
			for _, letter := range []byte(letters) {
				r.Cells = append(r.Cells, runOfLetter(letter))
			}
			return r
		}
		limit := &Limit{Groups: []Group{{Cases: results.Catalogue{{Case: "orders/one"}}, Required: test.required}}}
		c := Decide(Results{Base: runs(test.base), Head: runs(test.head), Ended: true}, Policy{Quick: true, Strict: test.strict, Limit: limit})
		require.Equal(t, test.decision, c.Decision(), test)
		require.True(t, c.Changes[0].Urgent(), "the report explains it")
	}
}
