package testenv

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// awaitProducerIDs waits until every broker assigns producer IDs, as in a cluster that has been in use. A broker
// fetches its first block of IDs on demand, and rejects requests meanwhile. Old releases of sarama do not retry:
// they fail to create the producer, or silently send without idempotence.
func (e *Env) awaitProducerIDs(k *Kafka) {
	e.t.Helper()
	if k.Before(0, 11) {
		return
	}
	if _, err := poll.Until(e.ctx, poll.Options{Budget: e.scaled(readyLimit)}, k.assignsProducerIDs); err != nil {
		e.endUnproven(evidence.NotStarted, "start kafka: %v", err)
	}
}

// assignsProducerIDs asks every broker for a producer ID, and returns an error if one is still loading.
func (k *Kafka) assignsProducerIDs(ctx context.Context) error {
	const coordinatorLoadInProgress = 14
	var loading error
	for _, id := range k.runningBrokers() {
		response, err := kafka.RoundTrip(ctx, k.admin(id), kmsg.NewPtrInitProducerIDRequest())
		if err != nil {
			return fmt.Errorf("ask kafka-%d for a producer ID: %w", id, err)
		}
		if response.(*kmsg.InitProducerIDResponse).ErrorCode == coordinatorLoadInProgress {
			loading = fmt.Errorf("kafka-%d has no producer IDs yet", id)
		}
	}
	return loading
}
