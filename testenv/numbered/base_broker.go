package numbered

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/backend"
)

func (b *base) committed(ctx context.Context) ([]int64, error) {
	offsets, err := b.backend.Committed(ctx, b.traits.Partitions)
	if err != nil {
		return nil, evidence.OfHarness(fmt.Errorf("read the position of %q: %w", b.groupName, err))
	}
	return offsets, nil
}

// readPolicy asks the broker how it removes messages. An old or an attached broker may not report its policy. Both
// results are then true, and the missing offsets are the only evidence of a compaction.
func (b *base) readPolicy() (mayCompact, mayDelete bool) {
	if !b.traits.Compacts {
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
	return b.backend.Retention(ctx)
}

// readGroup describes the group. A broker that does not describe it leaves only what the links have seen since a time.
func (b *base) readGroup(since time.Time) (backend.Group, error) {
	ctx, cancel := b.limited(waits.BestEffort)
	defer cancel()
	return b.backend.Describe(ctx, since)
}

// countConsumers returns how many consumers the broker reports for the group.
func (b *base) countConsumers() (int, error) {
	g, err := b.readGroup(b.began)
	return g.Listed, err
}
