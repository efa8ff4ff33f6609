package conformance

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/report"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
)

// Aliases has the texts that checks had in earlier releases, by check ID.
type Aliases map[string][]string

// listed returns the former text of a check that a KnownBad entry names, or "".
func (a Aliases) listed(id string, entries []testenv.Combination) string {
	for _, text := range a[id] {
		if slices.ContainsFunc(entries, func(c testenv.Combination) bool {
			return c.Fails != "" && (c.Check == "" || c.Check == id) && evidence.FailsAt(c.Fails, text, text+": ")
		}) {
			return text
		}
	}
	return ""
}

// text returns a check's text, or the former text that a KnownBad entry names.
func (r *Run) text(c check.Check) string {
	return cmp.Or(r.aliases.listed(c.ID, r.knownBad), c.Text)
}

// isEverListed reports whether an entry expects a check to fail, with some version.
func (r *Run) isEverListed(c check.Check) bool {
	return r.aliases.listed(c.ID, r.knownBad) != "" ||
		slices.ContainsFunc(r.knownBad, func(bad testenv.Combination) bool { return bad.Check == c.ID })
}

func (r *Run) reporter() report.Reporter {
	return report.Reporter{T: r.t, Env: r.env, History: r.history, Claim: r.text}
}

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
	return r.env.Named(c.ID).Within(r.text(c), c.Limit, func(ctx context.Context) error { return evidence.OfHarness(action(ctx)) })
}

func (r *Run) judge(topic *check.Topic, c check.Check) bool {
	r.t.Helper()
	return r.reporter().Judge(topic, r.forClient(c))
}

func (r *Run) judgeStage(topic *check.Topic, stage check.Stage) {
	r.t.Helper()
	for _, c := range topic.Checks(stage) {
		r.judge(topic, c)
	}
}

// awaitRule waits until no record violates a rule. After each failed attempt it calls meanwhile, which may be nil.
func (r *Run) awaitRule(topic *check.Topic, c check.Check, meanwhile func(context.Context)) bool {
	r.t.Helper()
	u := r.reporter().Ruling(topic, c)
	w := &wait{run: r, check: c, ruling: u, goal: func(ctx context.Context) (int, error) {
		left, err := u.Goal(ctx)
		if err != nil && meanwhile != nil {
			meanwhile(ctx)
		}
		return left, err
	}}
	w.begin()
	return w.finish(false)
}

// excuse marks records that a check has already covered. Later checks ignore them, and all earlier commits.
func (r *Run) excuse(by check.Check, records []check.Violation) {
	for _, v := range records {
		r.history.Append(history.Event{Kind: history.Excused, Name: by.ID, Span: history.One(v.ID)})
	}
	r.history.Append(history.Event{Kind: history.OffsetsReset})
}
