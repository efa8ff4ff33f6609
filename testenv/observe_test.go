package testenv

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/network/observed"
)

type secondNode struct{ runtime.Node }

func (secondNode) Name() string { return "kafka-2" }

func TestAcksOfTheLeaderExplainALossOnlyWithFollowers(t *testing.T) {
	for want, nodes := range map[string][]runtime.Node{"": {&fakeNode{}}, "acks=1": {&fakeNode{}, secondNode{}}} {
		e := &Env{ofSuite: true, brokers: []*Broker{{nodes: nodes}}}
		e.faults.Begin(e.stepsOf(Fault{ofBroker: true}, false))
		e.clients.Add(observed.Acks, "1")
		f := failure{err: errors.New("lost")}
		f.Check, f.Symptom = "output/no-loss", evidence.Loss
		e.attribute(&f)
		assert.Equal(t, want, f.Cause)
	}
}
