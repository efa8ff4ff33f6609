package kafkaconsumer

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/franzkit"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// After a group's coordinator has moved, the client looks for the new one with FindCoordinator. If a commit is waiting
// for the result, the next commit cancels it. franz-go v1.15.3 cancels FindCoordinator as well, which fails a heartbeat
// that waits for the same result. The client mistakes that error for its own shutdown, so it neither consumes nor
// rejoins.
//
// The failure is flaky: it does not occur if a heartbeat is the first request to find the coordinator gone.
func TestMemberThatCommitsEachRecordResumesAfterItsCoordinatorMoves(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/twmb/franz-go/pull/650", kgo.NewClient, coordinatorMoved)

	// Setup: on three brokers, a group member commits after each poll, which cancels a commit that is still pending.
	kafka := env.StartKafka(testenv.KafkaSpec{Brokers: 3})
	if kafka.Before(2, 4) {
		env.NotRun("moving a coordinator needs Kafka 2.4: set BROKERFAULT_KAFKA to that release or a later one")
	}
	orders := numbered.NewTopic(env, kafka, numbered.Spec{})
	env.RunService(func(ctx context.Context) error {
		client, err := kgo.NewClient(franzkit.Options(env, kafka, "client",
			kgo.ConsumeTopics(orders.Name), kgo.ConsumerGroup(orders.Group), kgo.DisableAutoCommit())...)
		if err != nil {
			return err
		}
		defer client.Close()
		for ctx.Err() == nil {
			client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { orders.Handled(r.Value) })
			client.CommitOffsets(ctx, client.UncommittedOffsets(), nil)
		}
		return nil
	})
	env.Witness("a fresh member of another group reads", freshReads(env, kafka, orders.Name, kgo.ConsumerGroup(env.UniqueName("witness"))))
	orders.Feed()

	// Fault: the coordinator moves to another broker, and the responses to FindCoordinator are held for 5 s. A heartbeat is
	// due every 3 s, so it has to wait for the coordinator too.
	move := kafka.MoveCoordinator(orders.Group)
	slowLookup := kafka.Hold(testenv.KafkaResponses(kmsg.FindCoordinator.Int16())).Then(move.Apply)
	isHeld := slowLookup.Bites
	slowLookup.Bites = func(ctx context.Context) error { return errors.Join(move.Bites(ctx), isHeld(ctx)) }
	env.Inject(slowLookup.For(5 * time.Second))

	// Expectation: the same member reads and commits the next records within 20 s.
	orders.RequireHandled(20 * time.Second)
}

var coordinatorMoved = testenv.Case{
	Name:  "kafkaconsumer/coordinator-moved",
	Claim: "a group member that commits each record resumes after its coordinator moves, even if FindCoordinator is slow",
	KnownBad: []testenv.Combination{{
		Client: "v1.15.3", Versions: ">=v1.15.3 <v1.15.4", Check: "consumer/complete", Symptom: testenv.Stall, Sometimes: true,
		Evidence: "nothing is read for 20 s: the client no longer manages its group",
	}},
	KnownGood: []testenv.Combination{{Client: "v1.15.4"}, {Client: "v1.22.3"}, {Client: "v1.22.4"}},
	Shares:    true,
}
