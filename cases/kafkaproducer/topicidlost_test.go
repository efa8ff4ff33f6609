package kafkaproducer

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/franzkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// A broker writes a new partition's topic ID to the file partition.metadata with a delay, so a crash can leave the partition
// without that file. A KRaft broker with the bug (KAFKA-16814) then exits at every start.
func TestBrokerStartsAlthoughAPartitionLacksItsTopicID(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://issues.apache.org/jira/browse/KAFKA-16814", testenv.NoClient, topicIDLost)

	// Setup: the broker has a partition, whose directory is on this machine.
	kafka := env.StartKafka(testenv.KafkaSpec{})
	if kafka.Before(3, 3) {
		env.Unsupported("the case needs KRaft")
	}
	orders := franzkit.NewTopic(t, env, kafka)
	producer := orders.NewClient("producer")
	env.Within("the broker takes a write", 30*time.Second, franzkit.Sends(producer, "order"))
	described, err := kmsg.NewPtrDescribeLogDirsRequest().RequestWith(env.Context(), producer)
	require.NoError(t, err)
	require.NotEmpty(t, described.Dirs)
	file := filepath.Join(described.Dirs[0].Dir, orders.Name+"-0", "partition.metadata")
	if _, err := os.Stat(filepath.Dir(file)); errors.Is(err, fs.ErrNotExist) {
		env.Unsupported("the case deletes a file of the broker, so it needs BROKERFAULT_BACKEND=process")
	}

	// Fault: the broker is killed, and the file is missing when it starts again.
	killed := env.Inject(kafka.Kill())
	require.NoError(t, os.Remove(file))
	killed.Heal()

	// Expectation: the broker has started, and takes writes within 30 s.
	env.Recovers("the broker takes writes again", 30*time.Second, franzkit.Sends(producer, "order"))
}

var topicIDLost = testenv.Case{
	Name:  "kafkaproducer/topic-id-lost",
	Claim: "a broker starts again although a crash has left a partition without its file partition.metadata",
	KnownBad: []testenv.Combination{
		{Broker: "3.7.0", Check: "broker/restarts", Symptom: testenv.Stall, Evidence: "the broker exits, because a log has no topic ID"},
	},
	KnownGood: []testenv.Combination{{Broker: "3.9.2"}},
}
