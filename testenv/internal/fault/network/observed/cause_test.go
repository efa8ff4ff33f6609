package observed

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

func TestAcksOfASecondProducerAreNoCause(t *testing.T) {
	var c Clients
	c.readKafka(produce(0, -1))
	c.readKafka(produce(-1, 3))
	assert.Zero(t, c.Explain(Failure{Check: "consumer/complete", Symptom: evidence.Loss, OfOutput: true}))
}
