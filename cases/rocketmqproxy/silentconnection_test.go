package rocketmqproxy

import (
	"io"
	"testing"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"

	"github.com/brokerfault/brokerfault/internal/rocketmqkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// rocketmq-clients sends no keep-alive pings, and keeps a connection on which every call times out. If a firewall or a load
// balancer drops that connection silently, the producer sends nothing until the operating system ends it.
func TestProducerReplacesSilentConnection(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", rmq.NewProducer, silentConnection)

	// Setup: a producer keeps sending.
	broker := env.StartRocketMQ(testenv.RocketMQSpec{})
	topic := rocketmqkit.NewTopic(t, env, broker, testenv.RocketMQTopic{Queues: 4})
	producer := env.Busy(func() (testenv.Probe, io.Closer, error) {
		p, err := topic.Connect()
		if p == nil {
			return nil, nil, err
		}
		return topic.Sends(p), testenv.Closer(p.GracefulStop), err
	})

	// Fault and expectation: its connection goes silent, and it sends steadily again within a minute, which is six heartbeats.
	producer.Rounds(1).Survives(time.Minute, broker.SilenceConnections())
}

var silentConnection = testenv.Case{
	Name: "rocketmqproxy/silent-connection", Claim: "the same producer sends again after its connection has gone silent", Concurrent: true,
	KnownBad: []testenv.Combination{{
		Client: "v5.1.4", Versions: ">=v5.1.4", Check: "client/recovers", Symptom: testenv.Stall, Open: "no public report was found",
		Evidence: "each send and each heartbeat times out on the same connection for a minute; a fresh producer sends",
	}},
}
