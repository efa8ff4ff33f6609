package kafkametadata

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// This test shows a workaround for the incident of incident_test.go: with auto.create.topics.enable=false, even Kafka
// 0.8.2.1 rejects only the illegal name, and the client's valid topics are not affected.
func TestBadNameFailsAloneOnOldBrokerWithoutAutoCreation(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://issues.apache.org/jira/browse/KAFKA-1884", kgo.NewClient, badNameWithoutCreation)

	// Setup: the broker of the incident runs without auto-creation.
	kafka := env.StartKafka(testenv.KafkaSpec{Version: "0.8.2.1", Config: autoCreation(false)})

	// Fault and expectation: as in the incident, the client sends to illegal names, and only those records may fail.
	// Without auto-creation, 0.8 responds that an illegal name is unknown. By default the client would retry that four
	// times, 5 s apart.
	badNamesFailAlone(t, env, kafka, kgo.UnknownTopicRetries(0))
}

var badNameWithoutCreation = testenv.Case{
	Name: "kafkametadata/bad-name-without-auto-creation",
	Claim: "without auto-creation a record to an illegal topic name fails alone and promptly, even on 0.8.2.1, " +
		"and the client's other topics never pause",
	About:     testenv.AboutClient,
	KnownGood: []testenv.Combination{{Broker: "0.8.2.1"}},
}
