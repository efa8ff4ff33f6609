package kafkatxn

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A transaction has records in two topics, and one of the topics is deleted before the commit. The commit must not wait
// for the deleted topic, because the open transaction would block the read_committed consumers of the other topic.
func TestTransactionCommitsAlthoughOneOfItsTopicsWasDeleted(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", kgo.NewClient, topicDeleted)

	// Setup: a transactional producer has committed once, and a read_committed consumer reads one of two topics.
	f := newFixture(t, env, testenv.KafkaSpec{})
	doomed := env.UniqueName("doomed") // deleted during a transaction
	f.createTopic(doomed, 1)
	committed := f.reader("read_committed", kgo.ReadCommitted())
	client := f.orders.NewClient("client", f.transactional("deleted", 30*time.Second)...)

	f.healthy("the client commits", testenv.NoRetry(commits(client, "before")), committed)

	// Fault: the producer writes to both topics in a transaction, and the other topic is deleted.
	env.Inject(testenv.Fault{
		Name: "a topic is deleted inside a transaction",
		Apply: func(ctx context.Context) error {
			if err := opens(ctx, client, "beside"); err != nil {
				return err
			}
			if err := client.ProduceSync(ctx, &kgo.Record{Topic: doomed, Value: []byte("lost")}).FirstErr(); err != nil {
				return err
			}
			deleted, err := f.admin.DeleteTopics(ctx, doomed)
			return errors.Join(err, deleted[doomed].Err)
		},
		Bites: func(ctx context.Context) error {
			topics, err := f.admin.ListTopics(ctx, doomed)
			if err != nil {
				return err
			}
			if !errors.Is(topics[doomed].Err, kerr.UnknownTopicOrPartition) {
				return errors.Join(errors.New("the topic is still known"), topics[doomed].Err)
			}
			return nil
		},
	})

	// Expectation: the commit succeeds, the consumer sees the record, and the same client commits the next transaction.
	env.Recovers("the transaction is committed", 15*time.Second, testenv.NoRetry(func(ctx context.Context) error {
		return client.EndTransaction(ctx, kgo.TryCommit)
	}))
	env.Within("the other topic's record is visible", 10*time.Second, committed.hasRead("before", "beside"))
	env.Within("the client commits the next transaction", 15*time.Second, commits(client, "next"))
	env.Within("its record is visible once", 10*time.Second, committed.hasRead("before", "beside", "next"))
}

var topicDeleted = testenv.Case{
	Name: "kafkatxn/topic-deleted",
	Claim: "when a topic is deleted during a transaction, the commit returns within a bound, " +
		"the other topic's records are visible, and the client resumes",
	Concurrent: true,
	KnownGood:  []testenv.Combination{{Broker: "3.9.2"}, {Broker: "4.4.0"}},
}
