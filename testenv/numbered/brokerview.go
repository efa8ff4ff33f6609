package numbered

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/workload"
)

// brokerView asks the broker about the topic and its group. It is safe for concurrent use.
type brokerView struct {
	*base
}

func (bv *brokerView) committed(ctx context.Context) ([]int64, error) {
	offsets, err := bv.backend.store.Committed(ctx, bv.backend.partitions)
	if err != nil {
		return nil, evidence.OfHarness(fmt.Errorf("read the position of %q: %w", bv.groupName, err))
	}
	return offsets, nil
}

// isCompactable reports whether the topic can be a compacted Kafka topic, which rejects messages without keys.
func (bv *brokerView) isCompactable() bool { return bv.backend.kind == onKafka && bv.spec.Keys > 0 }

// readPolicy asks the broker how it removes messages. An old or an attached broker may not report its policy. Both
// results are then true, and the missing offsets are the only evidence of a compaction.
func (bv *brokerView) readPolicy() (mayCompact, mayDelete bool) {
	if !bv.isCompactable() {
		return false, true
	}
	policy, isKnown := bv.retention()["cleanup.policy"]
	return strings.Contains(policy, "compact") || !isKnown, strings.Contains(policy, "delete") || !isKnown
}

func (bv *brokerView) mayCompact() bool {
	may, _ := bv.readPolicy()
	return may
}

// retention returns the settings by which messages leave the topic, as far as the broker reports them.
func (bv *brokerView) retention() map[string]string {
	ctx, cancel := bv.limited(check.UsualLimit)
	defer cancel()
	return bv.backend.store.Retention(ctx)
}

// countConsumers returns how many consumers the broker reports for the group, which is always zero on RocketMQ. Unlike the
// links, the broker also knows those that are not the case's.
func (bv *brokerView) countConsumers() (int, error) {
	ctx, cancel := bv.limited(bestEffortLimit)
	defer cancel()
	switch bv.backend.kind {
	case onKafka:
		g, err := bv.backend.kafka.Client.Describe(ctx, bv.groupName)
		return g.Clients, err // The harness may have a member too.
	case onPulsar:
		members, err := bv.backend.store.Members(ctx)
		return len(members), err
	default:
		return 0, nil
	}
}

// withholding describes how the broker has withheld messages from the consumer throughout settleFor, or returns "".
func (bv *brokerView) withholding() string {
	ctx, cancel := bv.limited(check.UsualLimit)
	defer cancel()
	for began := time.Now(); ; poll.Sleep(ctx, workload.PollInterval) {
		switch why, err := bv.backend.store.Withholds(ctx, bv.backend.partitions); {
		case why == "" && err == nil:
			return ""
		case poll.Since(began) < settleFor && ctx.Err() == nil:
		case err != nil:
			return fmt.Sprintf("the reference client could not read the state of %q: %v", bv.groupName, err)
		default:
			return why
		}
	}
}
