package kafkaclients

import "github.com/brokerfault/brokerfault/testenv"

// These texts give a known bug's report, cause or workaround.
const (
	unreported             = "no public report was found"
	byDesign               = "by design"
	partitionWatcherReport = "https://github.com/segmentio/kafka-go/issues/1314"
	keepsOldOffset         = "the consumer resumes at the offset that it had in the old topic, and skips the earlier records"
	stopFirst              = "stop the consumers before the topic is deleted, and start them after it is recreated"
)

// stalledGroup lists a stall under two checks, because either may detect it first.
func stalledGroup(bug testenv.Combination) []testenv.Combination {
	bug.Symptom = testenv.Stall
	resumes, shares := bug, bug
	resumes.Check, resumes.Fails = "consumer/resumes", "every partition is consumed"
	shares.Check, shares.Fails = "consumer/shares", "every member receives records"
	return []testenv.Combination{resumes, shares}
}
