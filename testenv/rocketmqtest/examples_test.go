package rocketmqtest_test

import (
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/rocketmqtest"
)

// myClient stands for a Client of your own, as in the package example.
func myClient() rocketmqtest.Client {
	c := official()
	c.Name = "example"
	return c
}

// Begin with a few claims. Without Claims, all of them run.
func ExampleTest() {
	c := myClient()
	c.Claims = []string{"send-answer-lost"}
	rocketmqtest.Test(t, c)
}

// Patterns select the trials for go test. faultgate sweep runs all of them.
func ExampleSweep() {
	rocketmqtest.Sweep(t, myClient(), "run.send.*-lost.once")
}

// A trial that has found a bug stays as a regression case.
func ExampleTrial() {
	rocketmqtest.Trial(t, myClient(), "run.ack.internal-server-error.once")
}

// Any client can be explored. Client.API gives the episodes more to call.
func ExampleExplore() {
	rocketmqtest.Explore(t, myClient())
}

// The workload and all checks run around a fault of your choice.
func ExampleWithstand() {
	c := myClient()
	env := testenv.New(t, testenv.Case{Name: "orders/slow-network", Claim: "the client survives a slow network", Broker: "rocketmq", Client: c.Client})
	broker := env.StartRocketMQ(testenv.RocketMQSpec{})
	rocketmqtest.Withstand(t, env, broker, c, 2*time.Second, func(string) testenv.Fault { return broker.Latency(100 * time.Millisecond) })
}

// An example needs a testing.T and a broker, so go test does not run it by itself.
// ExampleExplore is left out, because its episodes are random.
func TestExamplesPass(outer *testing.T) {
	tier.RunExamples(outer, &t, ExampleTest, ExampleSweep, ExampleTrial, ExampleWithstand)
}
