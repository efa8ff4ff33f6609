package judge

import (
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// sampler returns the sampler of the case's clients, which the first call creates.
func (j *Judge) sampler() *monitor.Sampler {
	if j.samples.Load() == nil {
		j.samples.Store(&monitor.Sampler{History: j.record.HistoryForSamples()})
	}
	return j.samples.Load()
}

// judgesSamples reports whether a rule of samples still applies. A program's known failure, such as an accepted loss, excuses
// no other check. That of a library may cause the retries and the goroutines that follow it.
func (j *Judge) judgesSamples(c check.Check) bool {
	if j.IsPassing() {
		return true
	}
	hasEnded := j.current().Failed() || j.current().Skipped() || j.ending.Verdict != ""
	isKnownAndOther := func(f failure) bool { return f.Listed && f.Check != c.ID }
	return j.c.Tested().IsProgram && j.Continues() && !hasEnded && seq.All(j.failures.roots(), isKnownAndOther)
}

// judgeSamples applies a rule to the samples, and appends the result to their history.
func (j *Judge) judgeSamples(c check.Check) (end error) {
	j.t.Helper()
	s := j.samples.Load()
	if s == nil || !j.judgesSamples(c) {
		return nil
	}
	result := check.Apply(s.History, c)
	s.History.Append(result.Event())
	return j.failByAct(c, result.Err())
}

// Explain adds to an error what the registry knows about a failure of its check: the hint, the client's act and the symptom.
func Explain(c check.Check, err error) error {
	if err == nil || evidence.IsOfHarness(err) {
		return err
	}
	if c.Hint != "" {
		err = &evidence.HintedError{Err: err, Hint: c.Hint}
	}
	if c.Act != "" {
		err = WithSigns(verdict.Signs{ClientAct: c.Act}, err)
	}
	if c.Symptom != "" {
		err = WithSymptom(c.Symptom, err)
	}
	return err
}
