package conformance

import (
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// ReadsOnce is the last step of a claim whose consumer is a reader: see [Promises.Reader]. It replaces the checks
// of a group.
func ReadsOnce(r *Run) {
	topic := r.readTopic()
	if topic == nil {
		return
	}
	r.Do(ResumeWithin(Consuming(check.UsualLimit)))
	complete := check.ConsumerComplete.Saying("the reader skips no record")
	complete.Symptom, complete.Finding = evidence.Loss, ""
	r.judge(topic, complete)
	r.judge(topic, check.ConsumerNoReplay.Saying("the reader gets no record twice"))
	r.judge(topic, check.ConsumerOrder.Saying("the reader gets the records in order"))
	LeaveAll(r)
	r.group.Retire()
}
