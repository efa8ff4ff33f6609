package kafkatest_test

import (
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/kafkatest"
)

// myClient stands for a Client of your own, as in the package example.
func myClient() kafkatest.Client {
	c := adapter()
	c.Name = "example"
	return c
}

// Begin with a few claims. Without Claims, all of them run.
func ExampleTest() {
	c := myClient()
	c.Claims = []string{"connections-reset"}
	kafkatest.Test(t, c)
}

// Patterns select the trials for go test. faultgate sweep runs all of them.
func ExampleSweep() {
	kafkatest.Sweep(t, myClient(), "run.produce.*-lost.once")
}

// A trial that has found a bug stays as a regression case.
func ExampleTrial() {
	kafkatest.Trial(t, myClient(), "start.offset-fetch.not-coordinator.once")
}

// Any client can be explored. Client.API gives the episodes more to call.
func ExampleExplore() {
	kafkatest.Explore(t, myClient())
}

// The workload and all checks run around a fault of your choice.
func ExampleWithstand() {
	c := myClient()
	env := testenv.New(t, testenv.Case{Name: "orders/slow-network", Claim: "the client survives a slow network", Broker: "kafka", Client: c.Client})
	broker := env.StartKafka(testenv.KafkaSpec{})
	kafkatest.Withstand(t, env, broker, c, 2*time.Second, func(string) testenv.Fault { return broker.Latency(100 * time.Millisecond) })
}

// An example needs a testing.T and a broker, so go test does not run it by itself.
// ExampleExplore is left out, because its episodes are random.
func TestExamplesPass(outer *testing.T) {
	tier.RunExamples(outer, &t, ExampleTest, ExampleSweep, ExampleTrial, ExampleWithstand)
}
