package kafkaconsumer

import (
	"context"
	"errors"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// With the Rack option, a consumer fetches from the replica in its own rack (KIP-392). If the broker of that replica
// goes down while the leader stays up, franz-go before v1.22.4 keeps trying the dead replica. The consumer reads
// nothing until that broker is back, or until RecheckPreferredReplicaInterval, half an hour, has passed.
func TestConsumerResumesAfterItsNearestReplicaIsKilled(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/twmb/franz-go/blob/v1.22.4/CHANGELOG.md", kgo.NewClient, nearestKilled)

	// Setup: three brokers are in three racks, and the consumer fetches from the follower in its rack.
	kafka := env.StartKafka(testenv.KafkaSpec{
		Brokers:      3,
		Config:       map[string]string{"replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector"},
		BrokerConfig: map[int]map[string]string{1: {"broker.rack": "1"}, 2: {"broker.rack": "2"}, 3: {"broker.rack": "3"}},
	})
	orders := numbered.NewTopic(env, kafka, numbered.Spec{})
	leader, err := kafka.Leader(env.Context(), orders.Name, 0)
	require.NoError(t, err)
	nearest := leader%3 + 1
	rack := kgo.Rack(strconv.Itoa(nearest))
	env.RunService(consumerOf(env, kafka, orders, rack))
	orders.Feed()
	env.Within("the leader has sent the consumer to the nearest replica", 20*time.Second, func(context.Context) error {
		if env.Log("client").Count("returned preferred replicas") == 0 {
			return errors.New("it still reads from the leader")
		}
		return nil
	})

	// Fault: that follower is killed, and stays down.
	env.Inject(kafka.Node(nearest).Kill().Lasting())
	env.WitnessUnderFault("a fresh consumer of the same rack reads", freshReads(env, kafka, orders.Name, rack))

	// Expectation: the same consumer reads the next records from another replica within 30 s.
	orders.RequireHandled(30 * time.Second)
}

var nearestKilled = testenv.Case{
	Name:  "kafkaconsumer/nearest-killed",
	Claim: "a consumer that fetches from the replica in its rack switches to another replica when that broker is killed",
	KnownBad: []testenv.Combination{{
		Client: "v1.22.3", Versions: ">=v1.22.2 <v1.22.4", Check: "consumer/complete", Symptom: testenv.Stall,
		Evidence: "nothing is read for 30 s: the client stays with the killed broker",
	}},
	KnownGood: []testenv.Combination{{Client: "v1.22.4"}},
	Shares:    true,
}
