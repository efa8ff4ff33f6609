package pulsartest

import (
	"context"
	"errors"
	"net/http"

	"github.com/brokerfault/brokerfault/testenv"
)

// notReady returns the variant of "partitions-added" in which the consumer comes too early: a broker
// announces new partitions first, and then fences their subscriptions while it sets their positions.
func notReady(added claim) claim {
	added.Name, added.Text = "partition-not-ready", "a consumer whose first subscription to an added partition is rejected reads all partitions afterwards"
	added.fences = true
	return added
}

// Grow holds the client's metadata requests meanwhile, so that the claim and not chance decides whether
// the client meets a fenced subscription.
func (d *driver) Grow(ctx context.Context, partitions int) error {
	grow := func() error { return d.admin(ctx, http.MethodPost, "/partitions", partitions, nil) }
	if d.fences { // a consumer cannot read the last partition without meeting this fault
		fenced := d.broker.FailTopic(testenv.PulsarFromClients("SUBSCRIBE").Only(1), "ServiceNotReady", d.partition(partitions-1))
		return errors.Join(fenced.Apply(ctx), grow())
	}
	held := d.broker.Hold(testenv.PulsarFromClients("PARTITIONED_METADATA"))
	return errors.Join(held.Apply(ctx), grow(), held.Heal(ctx))
}
