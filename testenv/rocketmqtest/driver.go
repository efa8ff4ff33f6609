package rocketmqtest

import (
	"context"
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
)

// driver is the reference client of the shared claims.
type driver struct {
	*scene
	topic     string
	reference *rocketmq.ProxyClient
}

func (d *driver) Links() *testenv.Broker { return d.broker.Broker }

func (d *driver) String() string { return fmt.Sprintf("topic %q", d.topic) }

// Size is one queue, because the proxy picks the queue of a message, and small bursts, because each
// message takes a request.
func (d *driver) Size() (partitions, burst int) { return 1, 768 }

// CreateTopic has nothing to do: the reference client needed the topic first.
func (d *driver) CreateTopic(context.Context, int) error { return nil }

func (d *driver) Append(ctx context.Context, _ int, values []string) error {
	for _, v := range values {
		if err := d.reference.Send(ctx, string(d.client.form().Stored(v))); err != nil {
			return err
		}
	}
	return nil
}

func (d *driver) Read(ctx context.Context, _ int, last string) ([]conformance.Record, error) {
	var values []string
	for !slices.Contains(values, last) { // the broker adds a message to its queue after the acknowledgement
		var err error
		if values, err = d.stored(ctx, d.topic); err != nil {
			return nil, err
		}
	}
	records := make([]conformance.Record, len(values))
	for i, v := range values {
		records[i] = conformance.Record{Offset: int64(i), Value: v}
	}
	return records, nil
}
