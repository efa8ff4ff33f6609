package conformance

import (
	"context"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/report"
)

func (r *Run) reporter() report.Reporter {
	return report.Reporter{T: r.t, Env: r.env, History: r.history}
}

// forClient returns a check with the client's own time limit, if that is longer.
func (r *Run) forClient(c check.Check) check.Check {
	return c.Within(max(c.Limit, r.client.Limits[c.ID]))
}

// Verify checks that a probe succeeds now.
func (r *Run) Verify(c check.Check, probe testenv.Probe) bool {
	r.t.Helper()
	return r.reporter().Verify(r.forClient(c), probe)
}

// Holds checks that a probe succeeds for a duration.
func (r *Run) Holds(c check.Check, d time.Duration, probe testenv.Probe) bool {
	r.t.Helper()
	return r.reporter().Holds(r.forClient(c), d, probe)
}

// Prepare retries an action of the reference client. Its failure is never the client's.
func (r *Run) Prepare(text string, action testenv.Probe) bool {
	r.t.Helper()
	c := check.ReferenceWorks.Saying(text)
	return r.env.Named(c.ID).Within(c.Text, c.Limit, func(ctx context.Context) error { return evidence.OfHarness(action(ctx)) })
}

func (r *Run) judge(topic *check.Topic, c check.Check) bool {
	r.t.Helper()
	return r.reporter().Judge(topic, r.forClient(c))
}

func (r *Run) judgeSamples(c check.Check) {
	r.t.Helper()
	r.judge(check.Peek(r.history, 0, nil), c)
}

func (r *Run) judgeStage(topic *check.Topic, stage check.Stage) {
	r.t.Helper()
	for _, c := range topic.Checks(stage) {
		r.judge(topic, c)
	}
}

// excuse keeps later checks from failing again over records that one check has already judged. The later checks count
// these records as handled, and disregard the commits that were observed so far.
func (r *Run) excuse(judgedBy check.Check, records []check.Violation) {
	for _, v := range records {
		r.history.Append(history.Event{Kind: history.Excused, Name: judgedBy.ID, Span: history.One(v.ID)})
	}
	r.history.Append(history.Event{Kind: history.OffsetsReset})
}
