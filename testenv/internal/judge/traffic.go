package judge

import (
	"github.com/brokerfault/brokerfault/testenv/internal/commits"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// describeErrors returns the broker's error response that is relevant to a failure, or "".
func (j *Judge) describeErrors(f failure) string {
	role := tally.Other
	switch {
	case j.c.IsEpisode(), f.Symptom == evidence.Panic:
		return ""
	case !f.Symptom.Conclusive(), f.Symptom == evidence.Incompatible:
	case f.isOfProducer():
		role = tally.Send
	case f.component == "consumer":
		role = tally.Acknowledge
	}
	return j.leases.Tally().Read().Describe(j.window(), role)
}

// describeTraffic returns what the links and the workload have seen of the operation that failed, or "".
func (j *Judge) describeTraffic(f failure) string {
	r, w := j.Requests()
	signs := signsIn(f.err)
	var clauses []string
	switch {
	case j.c.IsEpisode(), f.Symptom == evidence.Panic, f.Symptom == evidence.Incompatible, evidence.IsOfHarness(f.err):
		return ""
	case f.Symptom.Conclusive() && f.component != "consumer":
		clauses = append(clauses, r.DescribeSends())
	case f.Symptom.Conclusive():
		clauses = append(clauses, r.DescribeClosures(w)...)
	case signs.ClientAct != "", j.c.OfSuite && f.Symptom == evidence.Violation: // The check is not about progress.
		return ""
	case f.Check == commits.ID:
		clauses = append(clauses, r.DescribeRequests(w, tally.Acknowledge), r.DescribeThrottle(w), r.Silence(w))
	default:
		if f.component != "consumer" {
			clauses = append(clauses, r.DescribeRequests(w, tally.Send))
		}
		if !f.isOfProducer() {
			clauses = append(append(clauses, r.DescribeRequests(w, tally.Receive)), r.DescribeConsumers(w)...)
			clauses = append(clauses, r.DescribeClosures(w)...)
		}
		clauses = append(clauses, r.DescribeThrottle(w), r.Silence(w))
	}
	if r.Unreadable {
		clauses = []string{"the links cannot read every connection"}
	}
	return seq.Join("; ", clauses...)
}
