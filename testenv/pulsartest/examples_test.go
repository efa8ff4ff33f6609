package pulsartest_test

import (
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/pulsartest"
)

// myClient stands for a Client of your own, as in the package example.
func myClient() pulsartest.Client {
	c := clientGo
	c.Name = "example"
	return c
}

// Begin with a few claims. Without Claims, all of them run.
func ExampleTest() {
	c := myClient()
	c.Claims = []string{"unloaded"}
	pulsartest.Test(t, c)
}

// Patterns select the trials for go test. faultgate sweep runs all of them.
func ExampleSweep() {
	pulsartest.Sweep(t, myClient(), "run.ack.*.once")
}

// A trial that has found a bug stays as a regression case.
func ExampleTrial() {
	pulsartest.Trial(t, myClient(), "run.send.checksum-error.once")
}

// Any client can be explored. Client.API gives the episodes more to call.
func ExampleExplore() {
	pulsartest.Explore(t, myClient())
}

// The workload and all checks run around a fault of your choice.
func ExampleWithstand() {
	c := myClient()
	env := testenv.New(t, testenv.Case{Name: "orders/slow-network", Claim: "the client survives a slow network", Broker: "pulsar", Client: c.Client})
	broker := env.StartPulsar(testenv.PulsarSpec{})
	pulsartest.Withstand(t, env, broker, c, 2*time.Second, func(string) testenv.Fault { return broker.Latency(100 * time.Millisecond) })
}

// An example needs a testing.T and a broker, so go test does not run it by itself.
// ExampleExplore is left out, because its episodes are random.
func TestExamplesPass(outer *testing.T) {
	tier.RunExamples(outer, &t, ExampleTest, ExampleSweep, ExampleTrial, ExampleWithstand)
}
