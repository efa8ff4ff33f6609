package testenv

import (
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/internal/tier"
)

func TestFreshKafkaAssignsAProducerIDAtTheFirstRequest(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	e := New(t, Case{Name: "testenv/producer-ids", Claim: "a fresh broker assigns a producer ID at the first request"})
	k := e.StartKafka(KafkaSpec{})
	e.Check("the first request succeeds", k.control.AssignsProducerIDs)
	e.Inject(k.Pause()).Heal() // a verdict needs a fault
	e.Recovers("later requests succeed", 20*time.Second, k.control.AssignsProducerIDs)
}
