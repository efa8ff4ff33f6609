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

func (b *base) committed(ctx context.Context) ([]int64, error) {
	offsets, err := b.backend.store.Committed(ctx, b.backend.partitions)
	if err != nil {
		return nil, evidence.OfHarness(fmt.Errorf("read the position of %q: %w", b.groupName, err))
	}
	return offsets, nil
}

// isCompactable reports whether the topic can be a compacted Kafka topic, which rejects messages without keys.
func (b *base) isCompactable() bool { return b.backend.kind == onKafka && b.spec.Keys > 0 }

// readPolicy asks the broker how it removes messages. An old or an attached broker may not report its policy. Both
// results are then true, and the missing offsets are the only evidence of a compaction.
func (b *base) readPolicy() (mayCompact, mayDelete bool) {
	if !b.isCompactable() {
		return false, true
	}
	policy, isKnown := b.retention()["cleanup.policy"]
	return strings.Contains(policy, "compact") || !isKnown, strings.Contains(policy, "delete") || !isKnown
}

func (b *base) mayCompact() bool {
	may, _ := b.readPolicy()
	return may
}

// retention returns the settings by which messages leave the topic, as far as the broker reports them.
func (b *base) retention() map[string]string {
	ctx, cancel := b.limited(check.UsualLimit)
	defer cancel()
	return b.backend.store.Retention(ctx)
}

// countConsumers returns how many consumers the broker reports for the group, which is always zero on RocketMQ. Unlike the
// links, the broker also knows those that are not the case's.
func (b *base) countConsumers() (int, error) {
	ctx, cancel := b.limited(bestEffortLimit)
	defer cancel()
	switch b.backend.kind {
	case onKafka:
		g, err := b.backend.kafka.Client.Describe(ctx, b.groupName)
		return g.Clients, err // The harness may have a member too.
	case onPulsar:
		members, err := b.backend.store.Members(ctx)
		return len(members), err
	default:
		return 0, nil
	}
}

// withholding describes how the broker has withheld messages from the consumer throughout settleFor, or returns "".
func (b *base) withholding() string {
	ctx, cancel := b.limited(check.UsualLimit)
	defer cancel()
	for began := time.Now(); ; poll.Sleep(ctx, workload.PollInterval) {
		switch why, err := b.backend.store.Withholds(ctx, b.backend.partitions); {
		case why == "" && err == nil:
			return ""
		case poll.Since(began) < settleFor && ctx.Err() == nil:
		case err != nil:
			return fmt.Sprintf("the reference client could not read the state of %q: %v", b.groupName, err)
		default:
			return why
		}
	}
}
