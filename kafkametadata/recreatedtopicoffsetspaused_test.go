package kafkametadata

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A consumer does not fetch a topic that it has paused, so nothing shows it that the topic was deleted and created
// again. It commits the offset of the old topic to the new one, and a member that starts from that commit skips
// records.
//
// Only a commit that has the topic's ID prevents this: Kafka 4.4.0 rejects the stale commit of franz-go v1.21.5 and
// newer. On Kafka 3.9.2 a commit has only the topic's name, so the newest client fails too.
func TestPausedConsumerCommitsNoOldOffsetToARecreatedTopic(t *testing.T) {
	t.Parallel()
	for _, version := range testenv.KafkaVersions("4.4.0") {
		t.Run("on "+version, func(t *testing.T) {
			t.Parallel()
			env := testenv.Incident(t, "https://github.com/twmb/franz-go/issues/908", kgo.NewClient, pausedOffsets)

			// Setup: a group consumer has read 310 records, and has committed 300 of them. It suspends its commits, and
			// pauses the topic.
			g := startGroup(t, env, version)
			g.hasUncommitted(t, env)
			g.PauseFetchTopics(g.orders)

			// Fault: the topic is deleted and created again.
			env.Inject(g.admin.recreated(g.kafka, g.orders))

			// Expectation: when the consumer commits again, the group gets no offset beyond the 20 records of the new
			// topic.
			g.commits.Unlock()
			g.keepsOldOffsets(t, env)
		})
	}
}

var pausedOffsets = testenv.Case{
	Name:       "kafkametadata/recreated-topic-offsets-paused",
	Claim:      "a consumer whose paused topic is recreated commits no offset of the old topic to the new one",
	Concurrent: true,
	KnownBad: []testenv.Combination{{
		Client: "v1.22.3",
		Broker: "3.9.2",
		Evidence: "the offset 310 of the old topic is stored for the new one, which ends at 20; " +
			"from 4.4.0 on the commit names the topic's ID and is rejected with UNKNOWN_TOPIC_ID",
		Fails:    noOldOffset,
		Open:     "https://github.com/twmb/franz-go/issues/908",
		Symptom:  testenv.Violation,
		Versions: ">=v1.22.3",
	}, {
		Client:   "v1.22.4",
		Broker:   "3.9.2",
		Evidence: "the offset of the old topic is stored for the new one, as with v1.22.3",
		Fails:    noOldOffset,
		Open:     "https://github.com/twmb/franz-go/issues/908",
		Symptom:  testenv.Violation,
		Versions: ">=v1.22.4",
	}, {
		Client:   "v1.21.5",
		Broker:   "3.9.2",
		Evidence: "the offset of the old topic is stored for the new one, as with v1.22.3",
		Fails:    noOldOffset,
		Symptom:  testenv.Violation,
		Versions: ">=v1.21.5 <v1.22.3",
	}, {
		Client:   "v1.16.1",
		Broker:   "4.4.0",
		Evidence: "the offset 310 of the old topic is stored for the new one, which ends at 20: this client commits by the topic's name",
		Fails:    noOldOffset,
		Symptom:  testenv.Violation,
		Versions: ">=v1.16.1 <v1.21.5",
	}},
	KnownGood: []testenv.Combination{
		{Client: "v1.22.4", Broker: "4.4.0"}, {Client: "v1.22.3", Broker: "4.4.0"}, {Client: "v1.21.5", Broker: "4.4.0"},
	},
}
