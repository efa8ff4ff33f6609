package kafkametadata

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A consumer has uncommitted offsets when its topic is deleted and created again. franz-go before v1.22.0 does not
// notice the change, and commits the offset of the old topic to the new one. The group then skips the new records below
// that offset.
func TestConsumerCommitsNoOldOffsetToARecreatedTopic(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/twmb/franz-go/issues/908", kgo.NewClient, recreatedOffsets)

	// Setup: a group consumer has read 310 records, and has committed 300 of them. Its commits are suspended.
	g := startGroup(t, env, "")
	g.hasUncommitted(t, env)

	// Fault: the topic is deleted and created again.
	g.recreate(env)
	began := time.Now()
	// If a commit contains only the topic's name, as on Kafka 3.9.2, the client commits old offsets until it notices the
	// change. A client that never notices it gets five seconds.
	env.Within("the consumer returns an error, or 5 s have passed", 10*time.Second, func(context.Context) error {
		if !g.hasError(g.orders) && time.Since(began) < 5*time.Second {
			return errors.New("no error was returned yet")
		}
		return nil
	})

	// Expectation: when the consumer commits again, the group gets no offset beyond the 20 records of the new topic.
	g.commits.Unlock()
	g.keepsOldOffsets(t, env)
}

var recreatedOffsets = testenv.Case{
	Name:       "kafkametadata/recreated-topic-offsets",
	Claim:      "a consumer that has learned that its topic was recreated commits no offset of the old topic to the new one",
	Concurrent: true,
	KnownBad: []testenv.Combination{{
		Client:   "v1.21.7",
		Evidence: "the offset of the old topic is stored for the new one",
		Fails:    noOldOffset,
		Symptom:  testenv.Violation,
	}, {
		Client:   "v1.21.5",
		Evidence: "on 3.9.2 the offset 310 of the old topic is stored for the new one, which ends at 20",
		Fails:    noOldOffset,
		Symptom:  testenv.Violation,
	}, {
		Client:   "v1.20.6",
		Evidence: "the offset of the old topic is stored for the new one",
		Fails:    noOldOffset,
		Symptom:  testenv.Violation,
		Versions: ">=v1.20.6 <v1.22.0",
	}},
	KnownGood: []testenv.Combination{{Client: "v1.22.0"}, {Client: "v1.22.4"}},
}
