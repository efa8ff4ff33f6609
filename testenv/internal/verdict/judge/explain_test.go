package judge

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/client/subject"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

type namedNode struct {
	runtime.Node
	name string
}

func (n namedNode) Name() string { return n.name }

func TestAcksOfTheLeaderExplainALossOnlyWithFollowers(t *testing.T) {
	first, second := namedNode{name: "kafka-1"}, namedNode{name: "kafka-2"}
	for want, nodes := range map[string][]runtime.Node{"": {first}, "acks=1": {first, second}} {
		j := &Judge{c: &subject.Case{OfSuite: true}, leases: lease.NewSet(lease.Options{}), faults: new(lifecycle.Faults)}
		j.c.Client.IsProgram = true
		j.leases.Adopt("process", lease.Plan{}, nodes...)
		j.faults.Begin(lifecycle.Fault{OfBroker: true})
		j.leases.Observed().Add(observed.Acks, "1")
		f := failure{err: errors.New("lost")}
		f.Check, f.Symptom = "consumer/complete", evidence.Loss
		j.attribute(&f)
		assert.Equal(t, want, f.Cause)
	}
}

func TestMissingReplicasAreNotTakenForLoad(t *testing.T) {
	retried := fmt.Errorf("%w; before that: %w", context.DeadlineExceeded, kerr.NotEnoughReplicas)
	for err, want := range map[error]string{
		kerr.NotEnoughReplicas: "min.insync.replicas", retried: "min.insync.replicas",
		kerr.RequestTimedOut: "overloaded", context.DeadlineExceeded: "overloaded",
	} {
		assert.Contains(t, harnessAdvice(err), want, err)
	}
}
